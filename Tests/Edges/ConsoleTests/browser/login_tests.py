"""The console's login in a real browser, against a server that this test starts. It needs what console_tests.py needs:

    THALWEG_BINARY=.build/debug/thalweg python3 Tests/Edges/ConsoleTests/browser/login_tests.py
"""

import os
import pathlib
import re
import subprocess
import tempfile
import unittest

from axe_playwright_python.sync_playwright import Axe
from playwright.sync_api import expect, sync_playwright

BINARY = os.environ.get("THALWEG_BINARY", "thalweg")
CHROMIUM = os.environ.get("CHROMIUM", "/usr/bin/chromium")
PICTURES = os.environ.get("THALWEG_PICTURES")
MODEL = pathlib.Path(__file__).parents[4] / "docs" / "examples" / "one-task.bpmn"
PASSWORD = "correct horse battery"


class LoginTests(unittest.TestCase):
    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        command = [BINARY, "serve", "--data", f"{folder}/data", "--port", "0", "--auth"]
        server = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
        self.addCleanup(server.terminate)
        self.address = re.search(r"http://\S+", server.stdout.readline())[0]
        self.client("admin", "init", "ada")
        browser = self.enterContext(sync_playwright()).chromium.launch(executable_path=CHROMIUM)
        self.page = browser.new_page()
        self.page.on("pageerror", lambda error: self.fail(error))
        expect.set_options(timeout=20_000)

    def client(self, *arguments):
        names = {"THALWEG_URL": self.address, "THALWEG_USER": "ada", "THALWEG_PASSWORD": PASSWORD}
        subprocess.run([BINARY, *arguments], input=PASSWORD, text=True, env=os.environ | names, check=True)

    def log_in(self, username, password=PASSWORD):
        self.page.get_by_label("User name").fill(username)
        self.page.get_by_label("Password").fill(password)
        self.page.get_by_role("button", name="Log in").click()

    def picture(self, name):
        if PICTURES:
            self.page.screenshot(path=f"{PICTURES}/{name}.png")

    def test_a_reader_logs_in_comes_to_the_page_that_was_asked_for_and_logs_out(self):
        page = self.page
        self.client("deploy", MODEL)
        page.goto(f"{self.address}/#/processes")

        self.log_in("ada", "wrong")
        expect(page.get_by_role("alert")).to_contain_text("is wrong")
        self.assertEqual(Axe().run(page).response["violations"], [])
        self.picture("login")
        self.log_in("ada")
        expect(page.get_by_text("One task")).to_be_visible()
        page.reload()
        expect(page.locator(".account")).to_contain_text("ada")
        self.assertEqual(page.evaluate("document.cookie"), "")
        self.picture("logged-in")

        page.get_by_role("button", name="Log out").click()
        expect(page.get_by_label("User name")).to_be_visible()
        page.reload()
        expect(page.get_by_label("User name")).to_be_visible()

    def test_a_user_with_few_rights_has_an_overview_until_the_account_is_deleted(self):
        self.client("users", "create", "clerk", "--role", "task-worker")
        self.page.goto(self.address)

        self.log_in("clerk")
        expect(self.page.locator(".page")).to_be_visible()
        expect(self.page.locator(".banner, .problem")).to_have_count(0)
        self.client("users", "delete", "clerk")

        expect(self.page.get_by_label("User name")).to_be_visible()


if __name__ == "__main__":
    unittest.main()
