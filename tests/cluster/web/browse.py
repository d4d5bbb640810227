#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Drives Chromium. Reads one command per line, a JSON list, and answers with a line of JSON: the page's title and text,
or an error. It runs on the client machine, with Debian's own Python, which has Selenium."""
import json
import shutil
import sys

from selenium import webdriver
from selenium.common.exceptions import WebDriverException
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys


def start():
    options = webdriver.ChromeOptions()
    for word in ("--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage",
                 "--disable-background-networking", "--disable-component-update", "--hide-scrollbars"):
        options.add_argument(word)
    options.accept_insecure_certs = True
    options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
    return webdriver.Chrome(service=webdriver.chrome.service.Service(shutil.which("chromedriver")), options=options)


def button(browser, name):
    """Finds a button by the name that a screen reader tells."""
    for each in browser.find_elements(By.TAG_NAME, "button"):
        if each.accessible_name == name and each.is_displayed():
            return each
    raise WebDriverException(f"there is no button '{name}'")


def perform(browser, verb, *words):
    if verb == "open":
        browser.get(words[0])
    elif verb == "write":
        browser.find_element(By.NAME, words[0]).send_keys(words[1])
    elif verb == "click":
        button(browser, words[0]).click()
    elif verb == "press":
        browser.switch_to.active_element.send_keys(getattr(Keys, words[0]))
    elif verb == "show":
        width, height, scheme, path = words
        browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                                {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False})
        browser.execute_cdp_cmd("Emulation.setEmulatedMedia",
                                {"features": [{"name": "prefers-color-scheme", "value": scheme}]})
        browser.save_screenshot(path)
    elif verb == "log":
        return {"log": [line["message"] for line in browser.get_log("browser")]}
    return {"title": browser.title, "text": browser.find_element(By.TAG_NAME, "body").text,
            "wide": browser.execute_script("return document.documentElement.scrollWidth > innerWidth")}


def main():
    browser = start()
    browser.implicitly_wait(0)
    try:
        for line in sys.stdin:
            try:
                answer = perform(browser, *json.loads(line))
            except WebDriverException as error:
                answer = {"error": error.msg}
            print(json.dumps(answer), flush=True)
    finally:
        browser.quit()


if __name__ == "__main__":
    main()
