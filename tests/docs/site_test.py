#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The guides build as a site, each of them can be found, and their links lead somewhere."""
import json
import pathlib
import re
import subprocess
import tempfile
import unittest

from harness.programs import SOURCES

DOCS = SOURCES / "docs"


class Site(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        subprocess.run(["mkdocs", "build", "--site-dir", cls.site], cwd=SOURCES, check=True)

    def test_each_guide_is_in_the_menu_and_the_index(self):
        guides = sorted(path.name for path in DOCS.glob("*.md") if path.name != "index.md")
        self.assertEqual(sorted(re.findall(r"^ {6}- .*: (\S+)$", (SOURCES / "mkdocs.yml").read_text(), re.M)), guides)
        self.assertEqual(sorted(re.findall(r"]\((\S+)\)", (DOCS / "index.md").read_text())), guides)

    def test_links_lead_to_files_and_headings_that_exist(self):
        for page in [*SOURCES.glob("*.md"), *DOCS.rglob("*.md")]:
            for path, heading in re.findall(r"]\((?!https?:)([^)#\s]*)#?([^)\s]*)\)", page.read_text()):
                with self.subTest(page=page.name, link=f"{path}#{heading}"):
                    target = (page.parent / path).resolve() if path else page
                    self.assertTrue(target.exists())
                    if heading and DOCS in target.parents:
                        built = self.site / target.relative_to(DOCS).with_suffix(".html")
                        self.assertTrue(f'id="{heading}"' in built.read_text())

    def test_the_search_finds_a_command(self):
        index = json.loads((self.site / "search/search_index.json").read_text())["docs"]
        pages = {each["location"].partition("#")[0] for each in index if "confirm-lost" in each["text"]}
        self.assertIn("recovery.html", pages)


if __name__ == "__main__":
    unittest.main(verbosity=2)
