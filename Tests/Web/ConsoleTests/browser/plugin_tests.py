"""The list of plug-ins, and their pages."""

import json
import pathlib

from browser import LONG, MARKUP, BrowserTest, long, press
from playwright.sync_api import expect
from servers import Node, eventually, thalweg

REQUEST = "([method, path]) => thalweg.request(method, path).then(() => 200, error => error.status)"


class PluginTests(BrowserTest):
    def open_page(self, *options):
        """Installs and enables a new plug-in in the console, and opens its page."""
        node = self.enterContext(Node(*options))
        folder = pathlib.Path(node.folder.name)
        thalweg("plugins", "new", "acme", "--folder", folder / "acme")
        manifest = json.loads((folder / "acme/plugin.json").read_text()) | {"description": MARKUP}
        manifest["pages"]["main"]["operations"].append("POST /thalweg/v1/tokens")
        (folder / "acme/plugin.json").write_text(json.dumps(manifest))
        (folder / "acme/pages/look.css").write_text("h2 { color: rgb(1, 2, 3) }")
        (folder / "acme/pages/a dot.svg").write_text('<svg xmlns="http://www.w3.org/2000/svg" width="7" height="7"/>')
        with (folder / "acme/pages/main.html").open("a") as html:
            html.write('<link rel="stylesheet" href="look.css"><img src="./a dot.svg" alt="">')
        thalweg("plugins", "pack", folder / "acme", "--output", folder / "acme.zip")
        page = self.open(node, "plugins", user="ada" if options else None)

        page.locator("input[type=file]").set_input_files(folder / "acme.zip")
        expect(page.locator(".plugin")).to_contain_text(MARKUP)
        press(page, "Enable")
        expect(page.locator("dialog")).to_contain_text("POST /v2/jobs/search")
        self.picture(page, "plugin-approval")
        press(page.locator("dialog"), "Enable")
        link = page.get_by_role("link", name="Hello from acme")
        expect(link).to_be_visible()
        for theme, width in [("dark", 360), ("dark", 1440), ("light", 360)] * LONG + [("light", 1440)]:
            page.emulate_media(color_scheme=theme)
            page.set_viewport_size({"width": width, "height": 900})
            self.check_accessibility(page)
        self.picture(page, "plugins")
        with page.expect_request("**/v2/jobs/search") as search:
            link.click()
        expect(page.frame_locator("iframe").get_by_role("status")).to_have_text("Jobs of the type acme.hello: 0")
        expect(page.frame_locator("iframe").locator("h2")).to_have_css("color", "rgb(1, 2, 3)")
        expect(page.frame_locator("iframe").locator("img")).to_have_js_property("naturalWidth", 7)
        self.picture(page, "plugin-page")
        return node, page, search.value.all_headers()

    def test_a_page_has_a_scoped_token_and_nothing_of_the_session(self):
        node, page, headers = self.open_page("--auth")
        frame = page.frames[1]

        self.assertTrue(headers["authorization"].startswith("Bearer thw_scoped_"))
        self.assertNotIn("cookie", headers)
        for value in ["document.cookie", "localStorage.length", "parent.document.title"]:
            self.assertEqual(frame.evaluate(f"() => {{ try {{ {value} }} catch (e) {{ return e.name }} }}"), "SecurityError")
        for request in [["GET", "/v2/topology"], ["POST", "/v2/jobs/search/../../users/search"], ["POST", "/thalweg/v1/tokens"]]:
            self.assertEqual(frame.evaluate(REQUEST, request), 403)
        self.assertEqual(frame.evaluate("fetch('/v2/topology').catch(error => error.name)"), "TypeError")
        eventually(lambda: page.evaluate("true") and self.faults, "the frame's policy to refuse the request")

        node.client.ask("POST", "/thalweg/v1/plugins/acme/disable", {})
        page.reload()
        expect(page.get_by_text("No enabled plug-in has this page.")).to_be_visible()
        self.faults[:] = [fault for fault in self.faults if "/v2/topology" not in fault]

    @long
    def test_without_a_login_the_console_keeps_a_page_to_its_operations(self):
        _, page, _ = self.open_page()
        self.assertEqual(page.frames[1].evaluate(REQUEST, ["GET", "/v2/topology"]), 403)
        # This removes the frame, so the evaluation has to return first.
        page.frames[1].evaluate("void setTimeout(() => thalweg.open('#/plugins'))")
        for action in ["Disable", "Remove"]:
            press(page, action)
            press(page.locator("dialog"), action)
        expect(page.get_by_text("No plug-ins are installed.")).to_be_visible()
