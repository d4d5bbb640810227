# SPDX-License-Identifier: GPL-2.0-or-later
"""The tools of the mutation tests: they change a source file, build a program with it, and run the simulator.

A mutant is (name, file, change…). A change names a function and some of the words in the code that it changes, so that
the source can be reworded and formatted freely:

    FUNCTION: true WORDS            the expression becomes `true`
    FUNCTION: false WORDS           the expression becomes `false`
    FUNCTION: replace WORDS: CODE   the expression becomes CODE
    FUNCTION: without WORDS         the statement is removed
    FUNCTION: before WORDS: CODE    CODE is inserted before the statement

FUNCTION is the name as in the definition, with or without its class. Words of the parameter list after it select one of
several overloads. WORDS are identifiers or other tokens; the smallest expression or statement that contains all of them
is changed. Expressions are conditions, operands of `&&`, `||` and `?:`, arguments, and what is assigned or returned.
`WORDS near OTHERS` searches only the smallest piece of code that also contains the OTHERS.

The changes of a mutant are made in order. A change that matches nothing, or more than one place, is an error.
"""
import argparse
import functools
import hashlib
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile
import typing

ROOT = pathlib.Path(__file__).resolve().parents[2]
TOKEN = re.compile(r"""
    \s+ | //[^\n]* | /\*.*?\*/ | \#(?:\\\n|[^\n])*    # skipped: blanks, comments and directives
    | (?P<word> R"([^(\s]*)\(.*?\)\2" | "(?:\\.|[^"\\])*" | [A-Za-z_]\w* | \d[\w.']* | '(?:\\.|[^'\\])+'
              | :: | -> | && | \|\| | \+\+ | -- | [-+*/%&|^=!<>]= | . )""", re.DOTALL | re.VERBOSE)
SECONDS_MAX = 2  # of processor time for each seed; a mutant that takes longer is hanging and counts as caught
HUGE_PAGES = {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1"}  # as in CMakePresets.json
CLOSING = {"(": ")", "[": "]", "{": "}"}
CONTROL = ("if", "for", "while", "switch")
SEPARATORS = ([";", ","], ["="], ["?", ":"], ["||"], ["&&"])  # the weakest first


class Source:
    """The tokens of a C++ file. A piece of its code is (kind, begin, end), where begin and end are token numbers."""

    def __init__(self, text):
        tokens, opened = [token for token in TOKEN.finditer(text) if token["word"]], []
        self.text, self.words, self.spans = text, [t["word"] for t in tokens], [t.span() for t in tokens]
        self.closing = {}  # the number of each opening bracket → that of the closing one
        for at, word in enumerate(self.words):
            if word in CLOSING:
                opened.append(at)
            elif word in CLOSING.values():
                self.closing[opened.pop()] = at

    def functions(self, name, *parameters):
        """Yields a list of all pieces for each function with this name and these words in its parameter list."""
        name = name.replace("::", " :: ").split()
        for at in range(len(name), len(self.words)):
            if self.words[at] != "(" or self.words[at - len(name):at] != name:
                continue
            body = begin = self.closing[at] + 1
            if self.words[begin] not in ("{", ":", "const", "noexcept", "override"):
                continue  # a call or a declaration
            if not set(parameters) <= set(self.words[at:begin]):
                continue
            while self.words[body] != "{" or self.words[begin] == ":" and self.words[body - 1] not in (")", "}"):
                body = self.closing.get(body, body) + 1
            yield [*self.expressions(begin, body, False), *self.statement(body)]

    def statement(self, begin):
        """Yields the pieces of the statement that begins here, and returns its end."""
        first = self.words[begin]
        if first == "{":
            end = self.closing[begin] + 1
            yield from self.statements(begin + 1, end - 1)
        elif first in CONTROL:
            condition = self.words.index("(", begin)
            yield from self.expressions(condition + 1, self.closing[condition])
            end = yield from self.statement(self.closing[condition] + 1)
            if first == "if" and self.words[end] == "else":
                end = yield from self.statement(end + 1)
        else:
            end = begin
            while self.words[end] != (":" if first in ("case", "default") else ";"):
                end = self.closing.get(end, end) + 1
            returns = first == "return"
            yield from self.expressions(begin + returns, end, returns)
            end += 1
        yield "block" if first == "{" else "statement", begin, end
        return end

    def statements(self, begin, end):
        while begin < end:
            begin = yield from self.statement(begin)

    def expressions(self, begin, end, has_value=True):
        """Yields the expressions in a range. A declared name or the left side of an assignment is none."""
        for separators in SEPARATORS:
            parts = self.split(begin, end, separators)
            if len(parts) > 1:
                if has_value and separators[0] not in (";", "="):
                    yield "expression", begin, end
                for part in parts:
                    yield from self.expressions(*part, part == parts[-1] if separators == ["="] else has_value)
                return
        if has_value and begin < end:
            yield "expression", begin, end
        while begin < end:
            if inner_end := self.closing.get(begin):
                is_body = self.words[begin + 1] in CONTROL or len(self.split(begin + 1, inner_end, ";")) > 1
                yield from (self.statements if is_body else self.expressions)(begin + 1, inner_end)
            begin = (inner_end or begin) + 1

    def split(self, begin, end, separators):
        """Returns the ranges between the separators, except for separators in brackets."""
        parts, at = [], begin
        while at < end:
            if self.words[at] in separators:
                parts.append((begin, at))
                begin = at + 1
            at = self.closing.get(at, at) + 1
        return [*parts, (begin, end)]

    def smallest(self, pieces, words, what):
        """Returns the only piece that contains all words and no smaller piece with all of them."""
        found = [piece for piece in pieces if set(words.split()) <= set(self.words[piece[1]:piece[2]])]
        return only([piece for piece in found if sum(is_in(other, piece) for other in found) == 1], what)

    def changed(self, function, what, code=""):
        """Returns the text after a change."""
        operator, words = what.split(" ", 1)
        words, _, others = words.partition(" near ")
        pieces = only(list(self.functions(*function.split())), f"functions match '{function}'")
        if others:
            area = self.smallest(pieces, f"{words} {others}", f"places in '{function}' match '{what}'")
            pieces = [piece for piece in pieces if is_in(piece, area)]
        kind = "statement" if operator in ("without", "before") else "expression"
        _, begin, end = self.smallest([piece for piece in pieces if piece[0] == kind], words,
                                      f"{kind}s in '{function}' match '{what}'")
        begin, end = self.spans[begin][0], self.spans[end - 1][1]
        new = {"true": "true", "false": "false", "replace": code, "without": ";",
               "before": f"{{ {code} {self.text[begin:end]} }}"}[operator]
        return self.text[:begin] + new + self.text[end:]


def only(found, what):
    if len(found) != 1:
        raise LookupError(f"{len(found) or 'no'} {what}")
    return found[0]


def is_in(piece, other):
    return other[1] <= piece[1] and piece[2] <= other[2]


def mutated(file, changes):
    """Returns the text of the file after all changes."""
    text = (ROOT / file).read_text()
    for change in changes:
        text = Source(text).changed(*change.split(": ", 2))
    return text


def options(mutants):
    """Returns the options of the command line, after checking that all changes match the sources."""
    parser = argparse.ArgumentParser()
    parser.add_argument("--build", required=True, type=lambda name: pathlib.Path(name).resolve())
    parser.add_argument("--only", default="", metavar="WORD", help="only the mutants with this word in their names")
    parser.add_argument("--texts", action="store_true", help="only check that all changes match the sources")
    arguments, errors = parser.parse_args(), []
    for name, file, *changes in mutants:
        try:
            mutated(file, changes)
        except LookupError as error:
            errors.append(f"mutants: '{name}': {file}: {error}")
    if errors:
        sys.exit("\n".join(errors))
    if arguments.texts:
        print(f"the changes of all {len(mutants)} mutants match the sources")
        sys.exit()
    return arguments


class Program:
    """A program in a build folder, which can be built again with another text for one file."""

    def __init__(self, build, target):
        self.build = build
        subprocess.run(["cmake", "--build", build, "--target", target], check=True, stdout=subprocess.DEVNULL,
                       env=os.environ | HUGE_PAGES)
        listed = subprocess.run(["ninja", "-C", build, "-t", "commands", target], check=True, capture_output=True,
                                text=True)
        commands = [shlex.split(line) for line in listed.stdout.splitlines()]
        self.compilers = [c for c in commands if "-c" in c]
        self.linker = [word for word in commands[-1] if word not in (":", "&&")]
        self.path = build / self.linker[self.linker.index("-o") + 1]

    def build_with(self, text, file, folder):
        """Compiles and links with this text instead of the file's. Returns the program, which is in `folder`."""
        for compiler in self.compilers:
            unit = compiler[-1]
            includes_it = unit.endswith("_cxx.cxx") and f'#include "{ROOT / file}"' in pathlib.Path(unit).read_text()
            if unit != str(ROOT / file) and not includes_it:
                continue
            # ccache knows a mutant again only if its path is the same.
            source = self.build / "mutants" / f"{hashlib.sha256(text.encode()).hexdigest()}.cpp"
            source.parent.mkdir(exist_ok=True)
            (folder / "unit.cpp").write_text(text)
            (folder / "unit.cpp").replace(source)  # both simulators have some mutants
            object_file = compiler[compiler.index("-o") + 1]
            changed = {object_file: folder / "unit.o", unit: source,
                       compiler[compiler.index("-MF") + 1]: folder / "unit.d"}
            if not (folder / "unit.o").exists():  # otherwise it was compiled for another program
                # A broken guard may leave a variable unused.
                self.run([changed.get(word, word) for word in compiler] + ["-w"])
            is_replaced = object_file in self.linker and not includes_it
            linker = [changed.get(word, word) if is_replaced else word for word in self.linker]
            program = folder / self.path.name
            linker[linker.index("-o") + 1] = program
            if not is_replaced:
                # It is in a library, or was compiled as one with other files. The linker takes the first definition.
                first = next(at for at, word in enumerate(linker) if str(word).endswith(".o"))
                linker[first:first] = [folder / "unit.o", "-Wl,-z,muldefs"]
            self.run(linker)
            return program
        sys.exit(f"mutants: no translation unit of {self.path.name} includes {file}")

    def run(self, command):
        done = subprocess.run(command, cwd=self.build, capture_output=True, text=True, env=os.environ | HUGE_PAGES)
        if done.returncode != 0:
            sys.exit("mutants: the build failed\n" + done.stderr[-3000:])


def run_limited(command, processor_seconds):
    """Kills a program that loops. One that blocks proves nothing, because a busy machine looks the same: that raises
    subprocess.TimeoutExpired."""
    return subprocess.run(["prlimit", f"--cpu={processor_seconds}", *command], capture_output=True, text=True,
                          timeout=processor_seconds + 3600)


def first_failure(command, first, last):
    """Returns None, or (the first seed that failed, the reason). The seed is None after a crash or a hang."""
    command = [*command, "--seeds", f"{first}..{last}", "--no-rare", "--until-failure"]
    done = run_limited(command, 100 + (last - first) * SECONDS_MAX)
    if done.returncode not in (0, 1):
        return None, f"exit code {done.returncode}: " + (done.stderr.strip().splitlines() or ["no message"])[0]
    found = re.findall(r"^FAILED at [^:]*: (.*)\n  seed (\d+):", done.stdout, re.M)
    return min(((int(seed), reason) for reason, seed in found), default=None)


def failed_unit_test(program):
    """Returns None, or the first test that failed."""
    command = [program, "--gtest_brief=1", "--gtest_fail_fast"]  # a later test may never end with the mutant
    done = run_limited(command, 900)
    failed = re.search(r"^\[  FAILED  \] (\S+?),? ", done.stdout, re.M)
    return failed.group(1) if failed else f"exit code {done.returncode}" if done.returncode != 0 else None


class Seeds(typing.NamedTuple):
    """A way to catch a mutant: the simulator runs these seeds."""
    options: list
    first: int
    last: int

    def __str__(self):
        return " ".join([*self.options, "--seeds", f"{self.first}..{self.last}"])


def way_of(text):
    """Returns the Seeds that a line of caught_by.txt describes, or the name of a program with unit tests."""
    *words, last = text.split()
    return Seeds(words[:-1], *map(int, last.split(".."))) if words else last


class Hunt:
    """Catches mutants with a simulator or with unit tests."""

    def __init__(self, build, simulator):
        self.program = functools.cache(lambda target: Program(build, target))
        self.failure_of_unchanged = functools.cache(lambda target: failed_unit_test(self.program(target).path))
        self.build, self.simulator = build, simulator

    def attempt(self, way, build):
        """Returns None, or (the way, narrowed to one seed; the reason). build(target) returns the broken program."""
        if isinstance(way, str):
            reason = failed_unit_test(build(way))
            unchanged = reason and self.failure_of_unchanged(way)
        else:
            seed, reason = first_failure([build(self.simulator), *way.options], way.first, way.last) or (None, None)
            way = way if seed is None else Seeds(way.options, seed, seed)
            unchanged = reason and first_failure([self.program(self.simulator).path, *way.options], *way[1:])
        if unchanged:
            sys.exit(f"mutants: the unchanged sources do not pass '{way}': {unchanged}")
        return reason and (way, reason)

    def catch(self, file, changes, ways):
        """Returns the result of the first attempt that catches the mutant, or None."""
        text = mutated(file, changes)
        with tempfile.TemporaryDirectory(prefix="mutant-", dir=self.build) as folder:
            build = functools.cache(lambda target: self.program(target).build_with(text, file, pathlib.Path(folder)))
            return next(filter(None, (self.attempt(way, build) for way in ways)), None)


def main(mutants, simulator, ways_for, memory):
    """Tries all mutants and returns the exit code. ways_for(file) lists the ways to catch one, the fastest first.
    The file `memory` says what caught each mutant last time, which is tried first. SYSTOLE_RENEW_GOLDEN=1 renews it."""
    arguments = options(mutants)
    remembered = dict(line.rsplit(": ", 1) for line in memory.read_text().splitlines())
    hunt, results = Hunt(arguments.build, simulator), []
    for name, file, *changes in mutants:
        if arguments.only not in name:
            continue
        first = [way_of(remembered[name])] if name in remembered else []
        if first and isinstance(first[0], Seeds):  # a change of the sources shifts the seeds, but not the scenario
            first.append(Seeds(first[0].options, 1, 30))
        results.append(caught := hunt.catch(file, changes, [*first, *ways_for(file)]))
        print(f"caught by {caught[0]}: {name}\n    {caught[1]}" if caught else f"SURVIVED: {name}", flush=True)
        if caught and os.environ.get("SYSTOLE_RENEW_GOLDEN"):
            remembered[name] = caught[0]
            memory.write_text("".join(f"{each}: {remembered[each]}\n" for each, *_ in mutants if each in remembered))
    ways = [caught[0] for caught in results if caught]
    by_seeds = sum(isinstance(way, Seeds) for way in ways)
    print(f"{len(ways)} of {len(results)} mutants caught, {by_seeds} of them by the simulator")
    return 0 if len(ways) == len(results) else 1
