#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Which tests `suite` runs, and how many at once, in a small project whose tests only record that they ran."""
import os
import pathlib
import signal
import subprocess
import tempfile
import unittest

from harness import history
from harness.waiting import wait_until

SUITE = pathlib.Path(__file__).with_name("suite")
# A test waits while build/NAME.hold exists, and exits with the code in build/NAME.code. Its output imitates ctest's.
FAKE_TEST = """cd "$(dirname "$0")/build"
echo $1 >>started
echo " 1/99 Test  #5: recipes ..........   Passed    0.01 sec"
while [ -e $1.hold ]; do sleep 0.05; done
exit $(cat $1.code 2>/dev/null)
"""
TABLE = """# A comment: it has a colon.
agents tests/cluster: cluster/*
  recipes
docs/recipe-*.md tests/system: recipes
docs:
tests/sim: *_mutants
"""
SHORT, FULL, LONG = {"unit", "demo"}, {"lossless"}, {"lossless_trixie", "recipes", "sim_mutants"}


class Project(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.build = self.root / "build/fake"
        for name in ("agents/agent.cpp", "docs/recipe-redis.md", "docs/index.md", "crmd/core.cpp"):
            self.write(name, name)
        self.write(".gitignore", "/build/\n")
        self.write("fake_test", FAKE_TEST)
        self.write("tests/suites/touched_by.txt", TABLE)
        self.write("CMakeLists.txt", "cmake_minimum_required(VERSION 3.25)\nproject(fake NONE)\nenable_testing()\n")
        self.register(("unit", "unit", "unit"), ("cluster", "demo", "cluster"), ("cluster", "lossless", "full"),
                      ("cluster", "lossless_trixie", "all"), ("system", "recipes", "all"),
                      ("sim", "sim_mutants", "all"))
        for words in (["init"], ["add", "."], ["-c", "user.name=t", "-c", "user.email=t@example.org", "commit", "-mt"]):
            self.git(*words)

    def git(self, *words):
        subprocess.run(["git", *words], cwd=self.root, check=True, capture_output=True,
                       env=os.environ | {"GIT_CONFIG_GLOBAL": os.devnull})

    def write(self, name, text=""):
        """Appends to the file."""
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        with open(self.root / name, "a") as file:
            file.write(text)

    def register(self, *tests):
        for folder, name, label in tests:
            if not (self.root / "tests" / folder).exists():
                self.write("CMakeLists.txt", f"add_subdirectory(tests/{folder})\n")
            self.write(f"tests/{folder}/CMakeLists.txt",
                       f"add_test(NAME {name} COMMAND sh {self.root}/fake_test {name})\n"
                       f"set_tests_properties({name} PROPERTIES LABELS {label} SKIP_RETURN_CODE 77)\n")
        subprocess.run(["cmake", "-GNinja", "-S", self.root, "-B", self.build], check=True, capture_output=True)

    def command(self, *words):
        return [SUITE, "--root", self.root, *words]

    def started(self):
        file = self.root / "build/started"
        return set(file.read_text().split()) if file.exists() else set()

    def runs(self, suite, *options, code=0):
        """Returns the tests that the suite has started."""
        (self.root / "build/started").unlink(missing_ok=True)
        ran = subprocess.run(self.command(suite, self.build, *options), capture_output=True, text=True)
        self.assertEqual(ran.returncode, code, ran.stdout + ran.stderr)
        return self.started()

    def outcomes(self):
        return {result.test: result.outcome for result in history.read(self.root)}

    def launch(self, *words):
        """Starts the program, and returns the function that kills it with all its tests."""
        process = subprocess.Popen(self.command(*words), stdout=subprocess.DEVNULL, start_new_session=True)

        def kill():
            if process.returncode is None:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()
            for hold in self.root.glob("build/*.hold"):  # a later ctest gives each test its own process group
                hold.unlink()
        self.addCleanup(kill)
        return kill


class Suites(Project):
    def test_each_suite_contains_the_shorter_ones(self):
        self.assertEqual(self.runs("all"), SHORT | FULL | LONG)
        self.assertEqual(self.runs("full"), SHORT | FULL)
        self.assertEqual(self.runs("short"), SHORT)

    def test_two_processors_run_three_clusters_and_one_other_test(self):
        clusters = {f"cluster{number}" for number in range(5)}
        self.register(*(("cluster", name, "cluster") for name in clusters))
        self.write("tests/cluster/CMakeLists.txt", f"set_tests_properties({' '.join(clusters)} PROPERTIES COST 9)\n")
        self.register()
        for name in clusters | SHORT:
            self.write(f"build/{name}.hold")
        self.launch("short", self.build, "--processors", "2")
        wait_until(lambda: len(self.started()) >= 4, 300, "four tests")
        self.assertEqual(self.started() - clusters, {"unit"})
        self.assertEqual(len(self.started() & clusters), 3)


class Continuing(Project):
    def test_a_killed_run_continues_with_the_unfinished_tests(self):
        self.write("build/recipes.hold")
        kill = self.launch("all", self.build)
        wait_until(lambda: len(self.outcomes()) == 5, 300, "the results of the other tests")
        kill()
        self.write(history.FILE, '\n{"test": "recip')
        self.assertEqual(self.runs("all"), {"recipes"})
        self.assertEqual(self.runs("all"), set())

    def test_failed_and_skipped_tests_are_repeated(self):
        self.write("build/demo.code", "1")
        self.write("build/recipes.code", "77")
        self.runs("all", code=1)
        self.assertEqual([*map(self.outcomes().get, ("unit", "demo", "recipes"))], ["passed", "failed", "skipped"])
        self.assertEqual(self.runs("all", code=1), {"demo", "recipes"})

    def test_a_skipped_test_fails_only_the_suite_all(self):
        self.write("build/demo.code", "77")
        self.runs("full")
        self.runs("all", code=1)

    def test_a_failure_after_a_pass_counts_and_is_flaky(self):
        self.runs("all")
        self.write("build/demo.code", "1")
        self.runs("short", code=1)
        self.assertEqual(self.runs("all", code=1), {"demo"})
        lines = subprocess.check_output(self.command("history"), text=True).splitlines()
        self.assertEqual([line.split()[:3] for line in lines if "flaky" in line], [["demo", "1", "2"]])

    def test_results_count_only_for_the_same_sources(self):
        self.runs("full")
        self.assertEqual(self.runs("all"), LONG)
        self.write("crmd/new.cpp")
        self.assertEqual(self.runs("all"), SHORT | FULL | LONG)

    def test_an_edit_during_the_build_is_not_tested_yet(self):
        before = subprocess.check_output(self.command("digest"), text=True).strip()
        self.write("crmd/core.cpp", "edited")
        self.runs("all", "--sources", before)
        self.assertEqual(self.runs("all"), SHORT | FULL | LONG)


class Selecting(Project):
    def selects(self):
        started = self.runs("all", "--since", "HEAD")
        self.assertLessEqual(SHORT | FULL, started)
        return started - SHORT - FULL

    def findings(self):
        ran = subprocess.run(self.command("check", self.build), capture_output=True, text=True)
        self.assertEqual(ran.returncode, 1 if ran.stderr else 0)
        return ran.stderr

    def test_a_change_selects_the_tests_of_all_its_rows(self):
        self.write("docs/index.md", "edited")
        self.assertEqual(self.selects(), set())
        self.write("docs/recipe-redis.md", "edited")
        self.assertEqual(self.selects(), {"recipes"})
        self.write("tests/sim/untracked.cpp")
        self.assertEqual(self.selects(), {"recipes", "sim_mutants"})

    def test_a_moved_file_counts_in_its_old_folder(self):
        self.git("mv", "agents/agent.cpp", "docs")
        self.assertEqual(self.selects(), {"lossless_trixie", "recipes"})

    def test_an_unknown_path_selects_everything(self):
        self.write("crmd/core.cpp", "edited")
        self.assertEqual(self.selects(), LONG)

    def test_an_unknown_revision_is_an_error(self):
        self.assertEqual(self.runs("all", "--since", "no-such-revision", code=1), set())

    def test_the_check_finds_each_disagreement(self):
        self.assertEqual(self.findings(), "")
        self.register(("system", "forgotten", "all"))
        self.write("tests/suites/touched_by.txt", "removed_folder: renamed_test\n")
        for name in ("forgotten", "removed_folder", "renamed_test"):
            self.assertIn(name, self.findings())


if __name__ == "__main__":
    unittest.main(verbosity=2)
