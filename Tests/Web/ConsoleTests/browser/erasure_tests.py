"""Finding, exporting and erasing a person."""

from pathlib import Path

from browser import BrowserTest
from playwright.sync_api import expect
from servers import Node, model

ANN = "ann@example.com"


class ErasureTests(BrowserTest):
    def test_only_what_was_shown_is_erased(self):
        node = self.enterContext(Node())
        api = node.client
        for name in ("order", "invoice"):
            api.deploy(model(name, '<startEvent id="s"/>'))

        def start(name):
            body = {"processDefinitionId": name, "variables": {"email": ANN, "card": 2**53 + 1}}
            return api.ask("POST", "/v2/process-instances", body)["processInstanceKey"]

        order, invoice = start("order"), start("invoice")
        page = self.open(node, "erasure")
        dialog = page.get_by_role("dialog")

        def ask(button, fields):
            page.get_by_role("button", name=button, exact=True).click()
            for label, text in fields.items():
                dialog.get_by_label(label).fill(text)
            dialog.get_by_role("button", name=button, exact=True).click()
            expect(dialog).to_be_hidden()

        ask("Add a duty", {"Id, key or name": "invoice", "Reason": "Tax law"})
        ask("Find a person", {"Addresses or ids": ANN})
        expect(page.get_by_role("row").filter(has_text=invoice)).to_contain_text("Tax law")
        self.assertNotIn("example", page.url + page.evaluate("JSON.stringify([localStorage, sessionStorage])"))
        with page.expect_download() as download:
            page.get_by_role("button", name="Export", exact=True).click()
        self.assertIn(str(2**53 + 1), Path(download.value.path()).read_text())
        later = start("order")
        ask("Erase", {"Reference": "DSR-7", "Type": "1"})
        statuses = [api.status("GET", f"/v2/process-instances/{key}") for key in (order, invoice, later)]
        self.assertEqual(statuses, [404, 200, 200])
        page.get_by_role("row").filter(has_text="DSR-7").get_by_role("button", name="Report").click()
        expect(dialog).to_contain_text("Not erased:")
