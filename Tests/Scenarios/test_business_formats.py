"""The manual's bundle for e-invoices, unchanged, and requests whose body is a template."""

import csv
import json
import unittest
from xml.etree import ElementTree

from connectors import Echo
from database_jobs import Job
from file_jobs import FileCase
from test_joins import nested, tag
from test_ordinary_examples import printed

TOTALS = {
    "LineTotalAmount": "90.50",
    "ChargeTotalAmount": "14.50",
    "AllowanceTotalAmount": "5.00",
    "TaxBasisTotalAmount": "100.00",
    "TaxTotalAmount": "19.00",
    "RoundingAmount": "0.02",
    "GrandTotalAmount": "119.00",
    "TotalPrepaidAmount": "20.00",
    "DuePayableAmount": "99.02",
}


def invoice(code=380, lines=("100.50", "-10.00"), taxes=("19.00",), **changed):
    amount = "SpecifiedLineTradeSettlement/SpecifiedTradeSettlementLineMonetarySummation/LineTotalAmount"
    items = [
        tag("IncludedSupplyChainTradeLineItem", nested("SpecifiedTradeProduct/Name", "Tea"), nested(amount, line))
        for line in lines
    ]
    totals = [tag("TaxTotalAmount", "21.40", currencyID="USD")]
    totals += [tag(name, value) for name, value in (TOTALS | changed).items() if value is not None]
    settlement = tag(
        "ApplicableHeaderTradeSettlement",
        tag("InvoiceCurrencyCode", "EUR"),
        *(nested("ApplicableTradeTax/CalculatedAmount", tax) for tax in taxes),
        tag("SpecifiedTradeSettlementHeaderMonetarySummation", *totals),
    )
    seller = nested("ApplicableHeaderTradeAgreement/SellerTradeParty/Name", "Müller &amp; Söhne")
    day = nested("IssueDateTime/DateTimeString", "20270104")
    return tag(
        "CrossIndustryInvoice",
        tag("ExchangedDocument", tag("ID", "R-17"), tag("TypeCode", code), day),
        tag("SupplyChainTradeTransaction", *items, seller, settlement),
    )


class BusinessFormats(FileCase):
    def read(self, xml):
        """The run, and the lines that it has written."""
        target = self.files / "out/lines.csv"
        target.unlink(missing_ok=True)
        job = {"html": "Invoice", "eInvoice": {"xml": self.put("in/invoice.xml", xml)}, "saveTo": "in/invoice.pdf"}
        Job(self.thalweg, "pdf", job | {"overwrite": True}).result()
        bundle = printed("docs/reference/file-formats.md", r"## E-invoices.*?```yaml\n(.*?)```")
        run = self.thalweg.run_bundle("name: e-invoice\n" + bundle, check=False)
        lines = list(csv.DictReader(target.read_text("utf-8-sig").splitlines())) if target.exists() else None
        return run, lines

    def test_a_credit_note_has_the_opposite_sign(self):
        for code, kind, sign in ((380, "invoice", 1), (381, "credit-note", -1)):
            run, lines = self.read(invoice(code))
            totals = {"sign": sign, "currency": "EUR", "net": sign * 100, "gross": sign * 119, "due": sign * 99.02}
            self.assertEqual(run["outputs"], {"totals": totals}, run)
            found = [(line["kind"], line["seller"], float(line["net"])) for line in lines]
            self.assertEqual(found, [(kind, "Müller & Söhne", sign * net) for net in (100.5, -10)])

    def test_a_wrong_sum_writes_nothing(self):
        for field, xml in (
            ("lines", invoice(lines=["100.50"])),
            ("net", invoice(AllowanceTotalAmount=None)),
            ("gross", invoice(GrandTotalAmount="119.01", DuePayableAmount="99.03")),
            ("gross", invoice(TaxTotalAmount="7.00")),
            ("gross", invoice(taxes=["19.00", "0.70"])),
            ("due", invoice(DuePayableAmount="119.00")),
        ):
            run, lines = self.read(xml)
            self.assertRegex(json.dumps(run["incidents"]), f"BAD_ROW[^:]*: row 1: [^:]*{field}")
            self.assertIsNone(lines)

    def test_a_value_in_a_body_stays_text(self):
        echo = Echo(self.addCleanup)
        name = 'Müller & Söhne <a b=\'c\'> "d" ]]> \\ $1\r\n\te"'
        bodies = [
            '<?xml version="1.0"?>\n<Envelope to="${{ name }}"><a>${{ name }}</a><b><![CDATA[${{ short }}]]></b></Envelope>\n',
            '{"say \\"": "to ${{ name }}", "list": ${{ to json([name]) }}}',
            "Dear ${{ name }}",
            "${{ name }}",
        ]
        steps = [{"http": {"url": echo.url, "body": body}} for body in bodies]
        bundle = {"name": "bodies", "inputs": {"name": "string", "short": "string"}, "steps": steps}
        self.thalweg.run_bundle(json.dumps(bundle), name=name, short="a & ]]> <b>")

        xml, document, letter, alone = (request["text"] for request in echo.requests)
        envelope = ElementTree.fromstring(xml)
        self.assertEqual([envelope.get("to"), *(child.text for child in envelope)], [name, name, "a & ]]> <b>"])
        self.assertEqual(json.loads(document), {'say "': f"to {name}", "list": [name]})
        self.assertEqual((letter, alone), (f"Dear {name}", name))


if __name__ == "__main__":
    unittest.main()
