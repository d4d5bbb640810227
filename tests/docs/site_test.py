#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The guides build as a site, each of them can be found, and their links lead somewhere."""
import functools
import http.server
import json
import pathlib
import re
import subprocess
import tempfile
import threading
import unittest

from cluster.web.browse import start
from harness.programs import SOURCES
from harness.waiting import wait_until

DOCS = SOURCES / "docs"
PAGES = sorted(str(path.relative_to(DOCS)) for path in DOCS.rglob("*.md") if path.parent.name != "adr")


class Handler(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


class Site(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        subprocess.run(["mkdocs", "build", "--site-dir", cls.site], cwd=SOURCES, check=True)
        handler = functools.partial(Handler, directory=cls.site)
        server = cls.enterClassContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        cls.addClassCleanup(server.shutdown)
        cls.url = f"http://127.0.0.1:{server.server_port}"
        cls.browser = cls.enterClassContext(start())

    def visit(self, page, width):
        self.browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                                     {"width": width, "height": 900, "deviceScaleFactor": 1, "mobile": False})
        self.browser.get(f"{self.url}/{page}")

    def test_each_guide_is_in_the_menu_and_the_index(self):
        guides = [page for page in PAGES if page != "index.md"]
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
        self.assertIn("guides/recovery.html", pages)

    def test_the_search_lists_guides_before_design_decisions(self):
        self.visit("search.html?q=witness", 1280)
        links = "return [...document.querySelectorAll('#mkdocs-search-results a')].map(link => link.href)"
        wait_until(lambda: self.browser.execute_script(links), 300, "the results of the search")
        decisions = ["/adr/" in link for link in self.browser.execute_script(links)]
        self.assertEqual(set(decisions), {False, True})
        self.assertEqual(decisions, sorted(decisions))

    def test_the_menu_opens_on_a_phone(self):
        self.visit("index.html", 390)
        self.browser.find_element("css selector", ".wy-nav-top i").click()
        self.assertEqual(self.browser.find_element("css selector", ".wy-nav-side").location["x"], 0)

    def test_tables_fit_a_phone_and_a_desktop(self):
        right = "return [...document.querySelectorAll('td, td code')].map(each => each.getBoundingClientRect().right)"
        label = "return getComputedStyle(document.querySelector('td'), '::before').content"
        for page, width, first_label in [("design/guarantees", 390, '"mode"'), ("design/guarantees", 1280, "none"),
                                         ("guides/recovery", 390, '"command"'),
                                         ("design/lossless-results", 390, '"scenario"')]:
            with self.subTest(page=page, width=width):
                self.visit(f"{page}.html", width)
                self.assertLessEqual(max(self.browser.execute_script(right)), width)
                self.assertEqual(self.browser.execute_script(label), first_label)


if __name__ == "__main__":
    unittest.main(verbosity=2)
