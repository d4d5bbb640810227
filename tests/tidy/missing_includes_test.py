#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Shows that missing_includes.py finds what a build like `quick` hides. usage: missing_includes_test.py COMPILER"""
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

COMPILER = sys.argv.pop(1)
FILES = {
    "names.hpp": "#pragma once\nnamespace lib {\nstruct Node {};\nint count(int limit);\n}\n",
    "first.cpp": '#include <unistd.h>\n#include <utility>\n#include "names.hpp"\nint lib::count(int) { return 0; }\n',
    "precompiled.cpp": "#include <utility>\nstd::map<int, int> table;\n",
    "only_declared.cpp": "#include <utility>\nstd::array<int, 1> row;\n",
    "posix.cpp": "int end() { return ::close(0); }\n",
    "own_type.cpp": "lib::Node node;\n",
    "own_function.cpp": "namespace lib {\nint twice() { return 2 * count(1); }\n}\n",
    "too_late.hpp": "#pragma once\nlib::Node late();\n",
    "too_late.cpp": '#include "too_late.hpp"\n#include "names.hpp"\n',
    "complete.cpp": '#include <map>\n#include "names.hpp"\nstd::map<int, lib::Node> nodes;\n',
    "only_suspected.cpp": "int sum() {\n  int a(1), count(2);\n  return a + count;\n}\n",
}
PROJECT = f"""cmake_minimum_required(VERSION 3.25)
project(small CXX)
set(CMAKE_CXX_STANDARD 20)
add_library(small OBJECT {" ".join(FILES)})
target_precompile_headers(small PRIVATE <array> <map>)
"""


class MissingIncludes(unittest.TestCase):
    def test_finds_missing_headers_of_libraries_and_of_the_project(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        build = root / "build/quick"
        for name, text in (FILES | {"CMakeLists.txt": PROJECT}).items():
            (root / name).write_text(text)
        subprocess.run(["cmake", "-GNinja", "-S", root, "-B", build, f"-DCMAKE_CXX_COMPILER={COMPILER}",
                        "-DCMAKE_UNITY_BUILD=ON", "-DCMAKE_UNITY_BUILD_BATCH_SIZE=0",
                        "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON"], check=True)
        subprocess.run(["cmake", "--build", build], check=True)  # the build notices nothing
        ran = subprocess.run([pathlib.Path(__file__).with_name("missing_includes.py"), root, build],
                             stdout=subprocess.PIPE, text=True)
        self.assertEqual(ran.returncode, 1)
        self.assertEqual(re.findall(rf"^{root}/(\w+)\..pp: ", ran.stdout, re.M),
                         ["precompiled", "only_declared", "posix", "own_type", "own_function", "too_late"],
                         ran.stdout)


if __name__ == "__main__":
    unittest.main(verbosity=2)
