#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares the manual pages with the programs: each page has exactly the options and commands of --help, and
systole-cluster.conf(5) has exactly the keys that the source reads. man shows no warning, and bash completes what --help
lists.
usage: manual_test.py SOURCE_ROOT PROGRAM… [unittest arguments]

The class FaultsAreFound shows that these checks find a fault in a page."""
import functools
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT, PROGRAMS = pathlib.Path("."), []
PAGES_FOLDER = "docs/man"
HELP = {"-h", "--help", "--help-all"}  # every command of systole has them, so the page has them only once
ORDER = ["NAME", "SYNOPSIS", "DESCRIPTION", "OPTIONS", "EXIT STATUS", "FILES", "ENVIRONMENT", "EXAMPLES", "SEE ALSO"]


@functools.cache
def help_of(program, *verbs):
    option = "--help-all" if os.path.basename(program) == "systole" else "--help"
    ran = subprocess.run([program, *verbs, option], capture_output=True, text=True, timeout=60, check=True)
    return ran.stdout


def options_in(text):
    """Returns the options that lines begin with, such as '  -n, --name VALUE   name of …' or '--config TEXT=…'."""
    found = set()
    for line in text.splitlines():
        term = re.split(r"\s{2,}", line.strip())[0]
        if term.startswith("-") and not line.startswith(" " * 16):
            found |= set(re.findall(r"(?:^|[ ,])(--?[\w$?][\w-]*)", term))
    return found


def commands_in(text):
    part = text.partition("ommands:\n")[2]
    return re.findall(r"^  ([a-z][a-z-]*) ", part, re.MULTILINE)


def commands_of(program, *verbs):
    """Yields (words, help) of each command without subcommands."""
    text = help_of(program, *verbs)
    below = commands_in(text)
    if not below:
        yield verbs, text
    for verb in below:
        yield from commands_of(program, *verbs, verb)


def page_text(name):
    return (ROOT / PAGES_FOLDER / f"{name}.scd").read_text()


def sections(text, mark="# "):
    """Returns {heading: text below it}. A '# ' also ends the section of a '## '."""
    parts = re.split(rf"^({re.escape(mark)}.*)$" if mark == "# " else r"^(##? .*)$", text, flags=re.MULTILINE)
    return {head[len(mark):]: body for head, body in zip(parts[1::2], parts[2::2]) if head.startswith(mark)}


def terms(text):
    """Returns the defined terms: lines that begin with bold text and have an indented text below."""
    return re.findall(r"^(\*.*)\n\t", text, re.MULTILINE)


def page_options(text):
    return set(re.findall(r"\*(--?[\w$?][\w-]*)\*", "\n".join(terms(text))))


def differences(what, said, written):
    return [f"{what}: {one} is in --help but not in the page" for one in sorted(said - written)] + [
        f"{what}: {one} is in the page but not in --help" for one in sorted(written - said)]


def faults_of_program(name, said, page):
    return differences(name, options_in(said), page_options(sections(page)["OPTIONS"]))


def faults_of_systole(program, page):
    written = {}
    for heading, body in sections(page, "## ").items():
        words = re.match(r"systole((?: [a-z][a-z-]*)+)", heading)
        written[tuple(words[1].split())] = page_options(body)
    said = {verbs: options_in(text) - HELP for verbs, text in commands_of(program)
            if f"Usage: systole {verbs[0]} " in text}  # not the short forms
    faults = differences("systole", {" ".join(verbs) for verbs in said}, {" ".join(verbs) for verbs in written})
    for verbs in said.keys() & written.keys():
        faults += differences("systole " + " ".join(verbs), said[verbs], written[verbs])
    return faults + differences("systole", options_in(help_of(program)), page_options(sections(page)["OPTIONS"]))


def faults_of_commands(text, helps):
    """Checks each `systole …` in the code of a Markdown text. helps: {words of a command: its help}."""
    lines = re.findall(r"^ {4,}(?:\w*[#$] )?(?:.*\| )?(?:sudo )?systole ([^#|;&\n]*)", text, re.MULTILINE)
    for line in lines + re.findall(r"`systole ([^`|]*)`", text):
        words = tuple(line.split())
        verbs = next((verbs for verbs in helps if words[:len(verbs)] == verbs), None)
        if verbs is None:
            is_group = any(verbs[:len(words)] == words for verbs in helps)
            if not is_group and not re.match(r"[-A-Z…]", words[-1]):
                yield f"systole {line}: there is no such command"
            continue
        for option in re.findall(r"(?<=[ \[])--[a-z][\w-]*", re.sub(r"'.*'|\".*\"", "", line)):
            if option not in options_in(helps[verbs]):
                yield f"systole {line}: there is no option {option}"


def keys_in_source():
    """Returns {section of cluster.conf: its keys} from the tables in the source."""
    source = (ROOT / "common/config/cluster_conf.cpp").read_text()
    found = {}
    readers = re.compile(r"^Result<void> read_(\w+)\(const Section&.*?\{\n(.*?)^\}", re.DOTALL | re.MULTILINE)
    for name, body in readers.findall(source):
        found[name] = set(re.findall(r'\{"(\w+)", (?:into_|only)', body))
        if '"ring{}_addr"' in body:
            found[name].add("ringN_addr")
    return found


def faults_of_keys(page):
    below, faults = sections(page, "## "), []
    for section, keys in keys_in_source().items():
        written = {term.split(":*")[0].strip("*") for term in terms(below.get(section, ""))}
        faults += [f"{section}: {key} is read but not in the page" for key in sorted(keys - written)]
        faults += [f"{section}: {key} is in the page but not read" for key in sorted(written - keys)]
    return faults


def complaints(text):
    """Returns the errors and warnings of scdoc and man for a page."""
    made = subprocess.run(["scdoc"], input=text, capture_output=True, text=True, timeout=60)
    return complaints_of_man(made.stdout) if made.returncode == 0 else made.stderr


def complaints_of_man(page):
    with tempfile.NamedTemporaryFile("w", suffix=".8") as file:
        file.write(page)
        file.flush()
        shown = subprocess.run(["man", "--warnings=w", "-l", file.name], capture_output=True, text=True, timeout=60,
                               env={**os.environ, "LC_ALL": "C.UTF-8", "MANWIDTH": "80", "MANPAGER": "cat"})
    return shown.stderr + ("" if shown.returncode == 0 else f"man exited with {shown.returncode}")


def program_named(name):
    return next(program for program in PROGRAMS if os.path.basename(program) == name)


class Pages(unittest.TestCase):
    def test_every_programs_page_lists_exactly_its_options(self):
        for program in PROGRAMS:
            name = os.path.basename(program)
            with self.subTest(name):
                page = page_text("systole-mysql-endpoint.8" if name == "systole-web" else f"{name}.8")
                faults = faults_of_systole(program, page) if name == "systole" else faults_of_program(
                    name, help_of(program), page)
                self.assertEqual([], faults)

    def test_the_guides_use_only_commands_and_options_that_exist(self):
        helps = dict(commands_of(program_named("systole")))
        wrong = "    n1# systole agent test x\n\n`systole status --every`, `systole mysql`, `systole status --json`"
        self.assertEqual(len(list(faults_of_commands(wrong, helps))), 2)
        guides = sorted(page for page in (ROOT / "docs").rglob("*.md") if page.parent.name != "adr")
        for guide in [ROOT / "README.md", ROOT / "CHANGELOG.md", *guides]:
            with self.subTest(guide.name):
                self.assertEqual([], list(faults_of_commands(guide.read_text(), helps)))

    def test_every_key_of_cluster_conf_is_in_its_page(self):
        self.assertGreater(len(keys_in_source()["totem"]), 5, "the source's tables were not found")
        self.assertEqual([], faults_of_keys(page_text("systole-cluster.conf.5")))

    def test_pages_render_without_warnings_and_have_ordered_sections(self):
        for source in sorted((ROOT / PAGES_FOLDER).glob("*.scd")):
            with self.subTest(source.name):
                text = source.read_text()
                self.assertEqual("", complaints(text))
                known = [head for head in sections(text) if head in ORDER]
                self.assertEqual(sorted(known, key=ORDER.index), known)
                self.assertEqual(source.name, "{0}.{1}.scd".format(*re.match(r"(\S+)\((\d)\)", text).groups()))

    def test_every_page_of_ours_that_is_named_exists(self):
        there = {source.stem for source in (ROOT / PAGES_FOLDER).glob("*.scd")}
        there |= {f"ocf_systole_{agent.name}.7" for agent in (ROOT / "agents/ocf").iterdir() if agent.is_dir()}
        for source in sorted((ROOT / PAGES_FOLDER).glob("*.scd")):
            named = {f"{name}.{number}" for name, number in re.findall(r"\*([\w.-]+)\*\((\d)\)", source.read_text())}
            self.assertEqual(set(), named - there - {"corosync.conf.5"}, source.name)


class CommandLine(unittest.TestCase):
    def test_the_answer_for_crmd_keeps_its_exit_code(self):
        ran = subprocess.run([program_named("systole"), "reboot", "--task", "examine"], timeout=60, check=False)
        self.assertIn(ran.returncode, range(32, 64))

    def systole(self, line, code):
        ran = subprocess.run([program_named("systole"), *line.split()], capture_output=True, text=True, timeout=60,
                             env={**os.environ, "SYSTOLE_RUNDIR": "/nonexistent"})
        self.assertEqual(ran.returncode, code, f"{line}: {ran.stdout}{ran.stderr}")
        return ran.stderr if code else ran.stdout

    def test_every_command_has_an_example_with_its_options(self):
        helps = dict(commands_of(program_named("systole")))
        self.assertGreater(len(helps), 50)
        for verbs, text in helps.items():
            self.assertIn("\n  $ systole ", text, verbs)
            self.assertEqual([], list(faults_of_commands(text.replace("\n  $", "\n    $"), helps)))

    def test_daily_commands_come_first_and_rare_ones_on_request(self):
        self.assertEqual(commands_in(self.systole("", 0))[0], "status")
        for command, rare in (("", "grow"), ("mysql", "endpoint"), ("init", "--state-dir")):
            self.assertNotIn(rare, self.systole(f"help {command}", 0))
            self.assertIn(rare, everything := self.systole(f"{command} --help-all", 0))
            self.assertNotIn("\nCommands:", everything, "a command is in no group")

    def test_short_forms_are_the_same_commands(self):
        for short, meant in (("switchover", "switch"), ("mariadb switchover", "switch"), ("backup", "backup"),
                             ("restore", "restore")):
            self.assertIn(f"Usage: systole mysql {meant} ", self.systole(f"{short} -h", 0))

    def test_a_guess_runs_nothing_and_points_the_way(self):
        for guess, meant in (("stauts", "systole status"), ("failover", "systole switchover"),
                             ("swichover", "systole switchover"), ("restart", "systole mysql restart"),
                             ("mysql chekc", "systole mysql check"), ("set a=b", "systole config set"),
                             ("logs", "systole events"), ("status --jsno", "--json"), ("import --yess", "--yes"),
                             ("node list", "systole status"), ("node replace db2", "systole node add"),
                             ("backup --list", "systole restore --list"), ("web off", "systole web disable"),
                             ("remote", "systole node add --remote")):
            self.assertIn(f"did you mean '{meant}'?", self.systole(guess, 64))
        self.assertNotIn("did you mean", self.systole("xyzzy", 64))
        self.assertIn("undo", self.systole("config", 64))

    def test_errors_have_the_documented_exit_codes(self):
        for line, code in (("status", 102), ("events --since never", 64), ("verify --config /dev/null", 64),
                           ("agent info nothing", 1), ("import /nonexistent", 1), ("remove", 64)):
            self.systole(line, code)


class Completion(unittest.TestCase):
    def complete(self, *words):
        """Returns what bash offers for the last word if no daemon runs."""
        script = 'source "$1"; shift; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _systole; echo "${COMPREPLY[@]}"'
        with tempfile.TemporaryDirectory() as nobody:
            path = f"{os.path.dirname(program_named('systole'))}:{os.environ['PATH']}"
            completion = ROOT / "system/bash-completion/systole"
            ran = subprocess.run(["bash", "-c", script, "bash", completion, "systole", *words], capture_output=True,
                                 text=True, timeout=60, env={**os.environ, "PATH": path, "SYSTOLE_RUNDIR": nobody})
        self.assertEqual("", ran.stderr)
        return set(ran.stdout.split())

    def test_bash_offers_the_commands_and_options_of_help(self):
        program = program_named("systole")
        self.assertEqual(set(commands_in(help_of(program))), self.complete(""))
        for verbs in (["move"], ["simulate"], ["mysql", "switch"], ["agent", "run"]):
            with self.subTest(verbs):
                said = {one for one in options_in(help_of(program, *verbs)) if one.startswith("--")}
                self.assertEqual(said, self.complete(*verbs, "--"))

    def test_bash_offers_values_and_is_quiet_where_no_daemon_runs(self):
        self.assertEqual({"none", "ping", "fencing", "witness", "majority"}, self.complete("init", "--mode", ""))
        self.assertEqual(set(), self.complete("move", ""))
        self.assertEqual(set(), self.complete("why", "--not", ""))

    def test_zsh_offers_the_same(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for source, place in (("bash-completion/systole", "bash-completion/completions"),
                              ("zsh/_systole", "zsh/site-functions")):
            (folder / place).mkdir(parents=True)
            shutil.copy(ROOT / "system" / source, folder / place)
        script = """fpath=($1); shift; autoload -U _systole; words=("$@") CURRENT=$# PREFIX=$@[-1]
                    compadd() { print -r -- ${(P)2} }; _files() { print files }; _systole"""
        path = f"{os.path.dirname(program_named('systole'))}:{os.environ['PATH']}"

        def complete(*words):
            return set(subprocess.run(["zsh", "-fc", script, "zsh", folder / "zsh/site-functions", "systole", *words],
                                      capture_output=True, text=True, timeout=60, check=True,
                                      env={**os.environ, "PATH": path, "SYSTOLE_RUNDIR": folder}).stdout.split())
        for words in ([""], ["config", "s"], ["join", "--"], ["init", "--mode", ""]):
            self.assertEqual(self.complete(*words), complete(*words))
        self.assertEqual({"files"}, complete("verify", "--cib", ""))


class FaultsAreFound(unittest.TestCase):
    def test_a_missing_or_extra_option_in_a_page(self):
        page, said = page_text("crm_node.8"), help_of(program_named("crm_node"))
        self.assertEqual(["crm_node: --list is in --help but not in the page"],
                         faults_of_program("crm_node", said, page.replace("*--list*\n\t", "\n\t")))
        self.assertEqual(["crm_node: --lists is in the page but not in --help"],
                         faults_of_program("crm_node", said, page.replace("*--list*\n\t", "*--list*, *--lists*\n\t")))

    def test_a_command_and_its_option(self):
        page, program = page_text("systole.8"), program_named("systole")
        self.assertEqual(["systole mysql switch: --to is in --help but not in the page"],
                         faults_of_systole(program, re.sub(r"\*--to\* _NODE_\n(?=\tThe node that shall)", "\n", page)))
        self.assertIn("systole: link status is in --help but not in the page",
                      faults_of_systole(program, page.replace("## systole link status", "## systole links")))

    def test_a_key_of_cluster_conf(self):
        page = page_text("systole-cluster.conf.5")
        self.assertEqual(["quorum: wait_for_all is read but not in the page"],
                         faults_of_keys(page.replace("*wait_for_all:*", "wait_for_all:")))

    def test_a_page_with_a_syntax_error(self):
        self.assertNotEqual("", complaints("a(8)\n\n### NAME\n"))
        self.assertIn("XYZ", complaints_of_man(".TH a 8\n.SH NAME\na \\- b\n.XYZ c\n"))


if __name__ == "__main__":
    ROOT = pathlib.Path(sys.argv[1])
    PROGRAMS = [word for word in sys.argv[2:] if word.startswith("/")]
    unittest.main(argv=[sys.argv[0], *(word for word in sys.argv[2:] if not word.startswith("/"))])
