"""The plug-in einvoice. It is installed from its sources, and one test shows that the program has the same files."""

import base64
import copy
import json
import random
import re
import subprocess
import unittest
from decimal import Decimal
from xml.etree import ElementTree

import einvoices
from einvoices import KIT, broken_rules, outcomes, public_examples, schema_errors
from file_jobs import FileCase
from harness import PROJECT, SEED, long, program, temporary_folder
from plugin_support import Plugins

IBAN = "DE02120300000000202051"
SELLER = {"name": "Müller & Söhne", "vatId": "DE123456789", "postcode": "01067", "city": "Dresden", "country": "DE"}
SELLER |= {"contact": "Ada", "phone": "+49 351 1234", "email": "ada@example.com"}
BUYER = {"name": "Käufer <AG>", "postcode": "20095", "city": "Hamburg", "country": "DE", "email": "in@example.com"}
TEA = {"name": "Tea", "quantity": 1, "price": 100, "taxRate": 19}
PLAIN = {"number": "R-17", "date": "2027-01-04", "dueDate": "2027-02-03", "currency": "EUR", "buyerReference": "04011000-12345-34"}
PLAIN |= {"seller": SELLER, "buyer": BUYER, "payments": [{"account": IBAN}], "lines": [TEA]}
# Three lines of 0.03 have a tax of 0.02 together, and of 0.03 one by one.
RICH = PLAIN | {
    "lines": [
        *[TEA | {"price": "0.03"}] * 3,
        {"name": "Screws", "quantity": 250, "unit": "H87", "price": 12.345, "priceQuantity": 100, "taxRate": 7}
        | {"allowances": [{"amount": 1, "reason": "Sale"}], "charges": [{"amount": 0.5, "reason": "Box"}]},
    ],
    "charges": [{"amount": 14.5, "reason": "Freight", "taxRate": 7}],
    "allowances": [{"amount": 5, "reasonCode": 95, "taxRate": 7}],
    "totals": {"prepaid": 20, "rounding": -0.01, "taxInTaxCurrency": 3.1},
    "taxCurrency": "USD",
    "paymentTerms": "30 days net",
    "cashDiscounts": [{"days": 14, "percent": 2}],
    "precedingInvoices": [{"number": "R-16", "date": "2026-12-01"}],
}
RICH_TOTALS = {"lines": 30.45, "allowances": 5, "charges": 14.5, "net": 39.95, "tax": 2.81, "gross": 42.76}
RICH_TOTALS |= {"prepaid": 20, "rounding": -0.01, "due": 22.75, "taxInTaxCurrency": 3.1}
UBL = "urn:oasis:names:specification:ubl:schema:xsd:"
VAT = "<a:TaxScheme><b:ID>VAT</b:ID></a:TaxScheme>"
UBL_PARTY = f"""<a:Party><a:PostalAddress><a:Country><b:IdentificationCode>DE</b:IdentificationCode></a:Country></a:PostalAddress>
<a:PartyTaxScheme><b:CompanyID>DE123456789</b:CompanyID>{VAT}</a:PartyTaxScheme>
<a:PartyLegalEntity><b:RegistrationName>Müller</b:RegistrationName></a:PartyLegalEntity></a:Party>"""
CREDIT_NOTE = f"""<CreditNote xmlns="{UBL}CreditNote-2" xmlns:a="{UBL}CommonAggregateComponents-2" xmlns:b="{UBL}CommonBasicComponents-2">
<b:CustomizationID>urn:cen.eu:en16931:2017</b:CustomizationID><b:ID>G-1</b:ID><b:IssueDate>2027-01-04</b:IssueDate>
<b:CreditNoteTypeCode>381</b:CreditNoteTypeCode><b:DocumentCurrencyCode>EUR</b:DocumentCurrencyCode>
<a:AccountingSupplierParty>{UBL_PARTY}</a:AccountingSupplierParty><a:AccountingCustomerParty>{UBL_PARTY}</a:AccountingCustomerParty>
<a:TaxTotal><b:TaxAmount currencyID="EUR">19.00</b:TaxAmount><a:TaxSubtotal><b:TaxableAmount>100</b:TaxableAmount>
<b:TaxAmount>19</b:TaxAmount><a:TaxCategory><b:ID>S</b:ID><b:Percent>19</b:Percent>{VAT}</a:TaxCategory></a:TaxSubtotal></a:TaxTotal>
<a:LegalMonetaryTotal><b:LineExtensionAmount>100</b:LineExtensionAmount><b:TaxExclusiveAmount>100</b:TaxExclusiveAmount>
<b:TaxInclusiveAmount>119</b:TaxInclusiveAmount><b:PayableAmount currencyID="EUR">119</b:PayableAmount></a:LegalMonetaryTotal>
<a:CreditNoteLine><b:ID>1</b:ID><b:CreditedQuantity unitCode="C62">2</b:CreditedQuantity><b:LineExtensionAmount>100</b:LineExtensionAmount>
<a:Item><b:Name>Tea</b:Name><a:ClassifiedTaxCategory><b:ID>S</b:ID><b:Percent>19.00</b:Percent>{VAT}</a:ClassifiedTaxCategory></a:Item>
<a:Price><b:PriceAmount>49</b:PriceAmount></a:Price></a:CreditNoteLine></CreditNote>"""


def exempt(category, **more):
    taxes = [{"category": category, "exemptionReason": "By law"}]
    return PLAIN | {"lines": [TEA | {"taxCategory": category, "taxRate": None}], "taxes": taxes} | more


def changed(xml, **texts):
    """Replaces the text of the last element of each name, or removes the element."""
    for name, text in texts.items():
        found = list(re.finditer(rf"(<\w+:{name}\b[^>]*>)[^<]*(</\w+:{name}>)", xml))[-1]
        xml = xml[: found.start()] + ("" if text is None else found[1] + text + found[2]) + xml[found.end() :]
    return xml


class InvoiceCase(FileCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        einvoices.install(cls.thalweg, cls.addClassCleanup)

    def read(self, *contents, **more):
        files = [self.put(f"in/{number}.xml", content) for number, content in enumerate(contents)]
        return outcomes(self.thalweg, "read", ["file", *more], [{"file": file} | more for file in files])

    def write(self, *invoices, folder="out", **more):
        calls = [{"invoice": invoice, "file": f"{folder}/{number}.xml"} | more for number, invoice in enumerate(invoices)]
        return outcomes(self.thalweg, "write", ["invoice", "file", *more], calls)

    def xml(self, invoice):
        self.assertIsInstance(result := self.write(invoice)[0], dict, result)
        return (self.files / "out/0.xml").read_text()

    def assert_fail(self, run, *cases, **more):
        """Each case is an input and a pattern of its error."""
        for (_, pattern), outcome in zip(cases, run(*(case[0] for case in cases), **more), strict=True):
            with self.subTest(pattern):
                self.assertIsInstance(outcome, str)
                self.assertRegex(outcome, pattern)


class Reading(InvoiceCase):
    def test_the_program_has_the_plug_in_under_its_name(self):
        (from_sources,) = Plugins(self.thalweg.api).find("einvoice")
        self.assertEqual(json.loads(self.thalweg.cli("plugins", "install", "einvoice", "--json").stdout)["digest"], from_sources["digest"])

    def test_amounts_are_as_stated_and_one_has_the_sign(self):
        cancellation = PLAIN | {"typeCode": 384, "lines": [TEA | {"quantity": -1}]}
        found = self.read(self.xml(PLAIN), self.xml(PLAIN | {"kind": "credit-note"}), self.xml(cancellation), CREDIT_NOTE)
        self.assertEqual(
            [(each["kind"], each["totals"]["gross"], each["bookingAmount"]) for each in found],
            [("invoice", 119, 119), ("credit-note", 119, -119), ("invoice", -119, -119), ("credit-note", 119, -119)],
        )
        self.assertEqual((found[3]["lines"][0]["net"], found[3]["differences"]), (100, [{"line": "1", "stated": 100, "computed": 98}]))

    def test_a_negative_credit_note_is_booked_only_if_that_is_accepted(self):
        xml = self.xml(PLAIN | {"lines": [TEA | {"quantity": -1}]}).replace(">380<", ">381<")
        self.assert_fail(self.read, (xml, "^BAD_INVOICE: CREDIT-SIGN: .* -119.00"))
        self.assertEqual(self.read(xml, acceptRules=["CREDIT-SIGN"])[0]["bookingAmount"], 119)

    def test_a_wrong_sum_or_a_missing_field_names_its_rule(self):
        xml = self.xml(RICH)
        self.assert_fail(
            self.read,
            (changed(xml, LineTotalAmount="30.46"), "^BAD_INVOICE: BR-CO-10: totals.lines is 30.46, but the sum of the lines is 30.45"),
            (changed(xml, AllowanceTotalAmount=None), "BR-CO-11"),
            (changed(xml, Indicator="false"), "BR-CO-12"),
            (changed(xml, TaxBasisTotalAmount="39.96"), "BR-CO-13"),
            (changed(xml, CalculatedAmount="2.80"), "BR-CO-14"),
            (changed(xml, GrandTotalAmount="42.77", DuePayableAmount="22.76"), "^BAD_INVOICE: BR-CO-15[^:]*:[^:]*$"),
            (changed(xml, DuePayableAmount="42.76"), "BR-CO-16"),
            (changed(xml, CalculatedAmount="7.57"), "BR-CO-17"),
            (changed(xml, BasisAmount="49.86"), "BR-S-08"),
            (changed(xml, DuePayableAmount="22.751"), "BR-DEC"),
            (changed(xml, GrandTotalAmount=None), "BR-14: totals.gross is missing"),
            (changed(xml, BilledQuantity=None), r"BR-22: lines\[4\].quantity"),
            (xml.replace(">380<", ">999<"), "BR-CL-01"),
            (changed(CREDIT_NOTE, CreditNoteTypeCode="380"), "BR-CL-01"),
            (changed(CREDIT_NOTE, PayableAmount="120"), "BR-CO-16"),
            (xml.replace("urn:cen.eu:en16931:2017", "urn:factur-x.eu:1p0:minimum").replace("IncludedSupply", "No"), "BR-16.*MINIMUM"),
        )
        nameless = changed(CREDIT_NOTE, RegistrationName=None)
        accepted, other = self.read(nameless, changed(nameless, PayableAmount="1"), acceptRules=["BR-07"])
        self.assertEqual(accepted["acceptedRules"], ["BR-07"])
        self.assertRegex(other, "^BAD_INVOICE: BR-CO-16[^:]*:[^:]*$")

    def test_what_is_no_invoice_is_refused(self):
        secret = self.files / self.put("secret.txt", "secret")
        entity = f'<!DOCTYPE a [<!ENTITY e SYSTEM "file://{secret}">]>' + changed(CREDIT_NOTE, Name="&e;")
        self.assert_fail(
            self.read,
            (entity, "^BAD_CONTENT: .*DOCTYPE"),
            (entity.encode("utf-16"), "^BAD_CONTENT: .*DOCTYPE"),
            (CREDIT_NOTE[:-20], "^BAD_CONTENT: .*well-formed"),
            (CREDIT_NOTE.encode("latin-1"), "^BAD_CONTENT: .*well-formed"),
            (b"", "^BAD_CONTENT"),
            (b"%PDF-1.7 and no more", "^BAD_CONTENT: The PDF is damaged"),
            ("<Invoice/>", "^NO_INVOICE"),
            ('<CrossIndustryDocument xmlns="urn:ferd:CrossIndustryDocument:invoice:1p0"/>', "^NO_INVOICE: .*ZUGFeRD 1"),
            (changed(CREDIT_NOTE, PayableAmount="119,00"), "^BAD_CONTENT: Line 12: due: '119,00' is not a number"),
            (changed(CREDIT_NOTE, IssueDate="2027-02-30"), "^BAD_CONTENT: .*not a date"),
            (CREDIT_NOTE.replace("<b:ID>G-1", "<b:ID>G-2</b:ID><b:ID>G-1"), "^BAD_CONTENT: .*several values for 'number'"),
            (CREDIT_NOTE.replace('"EUR">119', '"USD">119'), "^BAD_CONTENT: .*a total is in USD"),
        )

    def test_the_spelling_of_the_xml_does_not_matter(self):
        forms = [b"\xef\xbb\xbf" + CREDIT_NOTE.encode(), CREDIT_NOTE.encode("utf-16"), re.sub(r"\bb(?=[:=])", "cbc", CREDIT_NOTE)]
        forms += [b'<?xml version="1.0" encoding="windows-1252"?>' + CREDIT_NOTE.encode("cp1252")]
        forms += [changed(CREDIT_NOTE, PayableAmount="\r\n +1<!-- c -->19.000 ", Name="<![CDATA[Tea]]>", IssueDate="2027-01-04+01:00")]
        plain, *others = self.read(CREDIT_NOTE, *forms)
        self.assertEqual((plain["seller"]["name"], others), ("Müller", [plain] * len(forms)))

    def test_the_profile_extended_has_freight_groups_and_a_cent_of_slack(self):
        xml = self.xml(PLAIN | {"charges": [{"amount": 10, "reason": "Freight", "taxRate": 19}]})
        line = re.search("<ram:IncludedSupplyChainTradeLineItem>.*</ram:IncludedSupplyChainTradeLineItem>", xml, re.DOTALL)[0]
        group = line.replace("</ram:LineID>", "</ram:LineID><ram:LineStatusReasonCode>GROUP</ram:LineStatusReasonCode>")
        xml = changed(xml.replace(line, group + line), LineTotalAmount="100.01", Indicator=None)
        xml = xml.replace(":2017<", ":2017#conformant#urn:factur-x.eu:1p0:extended<").replace("ram:Reason>", "ram:Description>")
        xml = xml.replace("TradeAllowanceCharge", "LogisticsServiceCharge").replace("ActualAmount", "AppliedAmount")
        (found,) = self.read(xml.replace("CategoryTradeTax", "AppliedTradeTax"))
        self.assertEqual((len(found["lines"]), found["charges"][0]["amount"], found["bookingAmount"]), (1, 10, 130.9))

    def test_attachments_and_lines_go_to_files(self):
        content = random.Random(1).randbytes(8 << 20)
        embedded = f'<b:EmbeddedDocumentBinaryObject filename="../../hours 1.pdf">{base64.encodebytes(content).decode()}</b:EmbeddedDocumentBinaryObject>'
        reference = f"<a:AdditionalDocumentReference><b:ID>1</b:ID><a:Attachment>{embedded}</a:Attachment></a:AdditionalDocumentReference>"
        (found,) = self.read(CREDIT_NOTE.replace("<a:TaxTotal>", reference + "<a:TaxTotal>"), attachmentsTo="parts", to={"file": "lines.jsonl"})
        self.assertTrue(self.tree("parts") == {"1-hours_1.pdf": content}, list(self.tree("parts")))
        self.assertRegex(found["attachments"][0]["path"], "parts/1-hours_1.pdf$")
        self.assertEqual(json.loads((self.files / "lines.jsonl").read_text())["quantity"], 2)

    def test_a_zugferd_pdf_reads_like_its_xml(self):
        xml = self.xml(RICH)
        steps = [{"pdf": {"html": "Invoice", "eInvoice": {"xml": "out/0.xml"}, "saveTo": "a.pdf"}}, {"pdf": {"html": "Terms", "saveTo": "b.pdf"}}]
        self.thalweg.run_bundle(json.dumps({"name": "pdfs", "steps": steps}))
        subprocess.run([program("pdfattach"), "a.pdf", self.put("XRechnung.xml", CREDIT_NOTE), "c.pdf"], cwd=self.files, check=True)
        plain, zugferd, terms, two = self.read(xml, *((self.files / f"{name}.pdf").read_bytes() for name in "abc"))
        self.assertEqual((zugferd, zugferd["totals"]), (plain, RICH_TOTALS))
        self.assertRegex(terms, "^NO_INVOICE: .*no attachments")
        self.assertRegex(two, "^BAD_CONTENT: .*several e-invoices")

    def test_the_public_examples_are_read_as_stated(self):
        files = public_examples()
        self.assertGreater(len(files), 30)
        for file, found in zip(files, self.read(*(file.read_bytes() for file in files)), strict=True):
            with self.subTest(file.name):
                self.assertIsInstance(found, dict, found)
                elements = [(each.tag.partition("}")[2], each.text) for each in ElementTree.parse(file).iter()]
                names = ["TaxBasisTotalAmount|TaxExclusiveAmount", "GrandTotalAmount|TaxInclusiveAmount", "(Due)?PayableAmount"]
                stated = [float(text) for pattern in names for name, text in elements if re.fullmatch(pattern, name)]
                self.assertEqual([found["totals"][name] for name in ("net", "gross", "due")], stated)
                self.assertEqual(len(found["lines"]), sum(name.endswith(("InvoiceLine", "NoteLine", "LineItem")) for name, _ in elements))
                self.assertEqual(found["kind"] == "credit-note", "creditnote" in file.name)


class Writing(InvoiceCase):
    def test_amounts_are_computed_and_the_tax_for_each_rate(self):
        (result,) = self.write(RICH, profile="XRECHNUNG")
        invoice = result["invoice"]
        self.assertEqual(invoice["totals"], RICH_TOTALS)
        self.assertEqual([(each["rate"], each["net"], each["tax"]) for each in invoice["taxes"]], [(19, 0.09, 0.02), (7, 39.86, 2.79)])
        self.assertEqual(invoice["cashDiscounts"], [{"days": 14, "percent": 2, "base": None}])
        xml = (self.files / "out/0.xml").read_text()
        for part in (">30 days net\n#SKONTO#TAGE=14#PROZENT=2.00#\n<", "kosit:xrechnung_3.0<", '"EM">in@example.com<'):
            self.assertIn(part, xml)
        self.assertEqual(re.findall(r"<[\w:]+/>", xml), ["<ram:ApplicableHeaderTradeDelivery/>"])
        self.write(invoice, profile="XRECHNUNG", folder="again")
        self.assertEqual((self.files / "again/0.xml").read_text(), xml)

    def test_a_price_or_a_quantity_may_be_a_quotient(self):
        lines = [TEA | {"price": "=19.95 / 1.19"}, TEA | {"quantity": "=1 / 3", "price": 90}]
        step = {"id": "xml", "einvoice.write": {"file": "work://a.xml", "invoice": PLAIN | {"lines": lines}}}
        run = self.thalweg.run_bundle(json.dumps({"name": "third", "steps": [step], "outputs": {"lines": "=xml.invoice.lines"}}))
        self.assertEqual([(line["price"], line["net"]) for line in run["outputs"]["lines"]], [(16.764705882353, 16.76), (90, 30)])

    def test_the_manual_writes_a_pdf(self):
        page = (PROJECT / "docs/reference/e-invoices.md").read_text()
        self.thalweg.run_bundle("name: manual\n" + re.search(r"## Write.*?```yaml\n(.*?)```", page, re.DOTALL)[1])
        self.assertIn("€107.00", subprocess.check_output([program("pdftotext"), self.files / "out/R-17.pdf", "-"], text=True))
        self.assertEqual(self.read((self.files / "out/R-17.pdf").read_bytes())[0]["bookingAmount"], 107)

    def test_a_wrong_invoice_is_not_written(self):
        def line(**more):
            return PLAIN | {"lines": [TEA | more]}

        self.assert_fail(
            self.write,
            ({}, "^BAD_INVOICE: BR-02: number is missing"),
            (PLAIN | {"totals": {"gross": 120}}, "BR-CO-15"),
            (PLAIN | {"taxes": [{"category": "S", "rate": 19, "net": 100.01}]}, "BR-S-08"),
            (PLAIN | {"taxes": [{"category": "S", "rate": 7, "net": 0}]}, "BR-S-01"),
            (PLAIN | {"periodStart": "2027-01-02", "periodEnd": "2027-01-01"}, "BR-29"),
            (PLAIN | {"currency": "Euro", "buyer": BUYER | {"id": "1", "idScheme": "GLN"}}, "BR-CL-04.*BR-CL-10"),
            (PLAIN | {"dueDate": None}, "BR-CO-25"),
            (PLAIN | {"buyer": BUYER | {"country": "UK"}}, "BR-CL-14"),
            (PLAIN | {"seller": SELLER | {"vatId": "123456789"}}, "BR-CO-09"),
            (PLAIN | {"payments": [{"account": IBAN[:-1] + "2"}]}, "BR-DE-19"),
            (PLAIN | {"charges": [{"amount": 0.005, "reason": "Fee", "taxRate": 19}]}, "BR-DEC"),
            (line(net=99), "R120"),
            (line(unit="PCS"), "BR-CL-23"),
            (line(price=-1), "BR-27"),
            (line(taxRate=0), "BR-CO-04"),
            (line(taxRate=0, taxCategory="E"), "BR-E-10"),
            (exempt("AE"), "BR-AE-02: buyer.vatId"),
            (exempt("K", buyer=BUYER | {"vatId": "FR12345678901"}), "BR-IC-11.*BR-IC-12"),
            (exempt("O"), "BR-O-02"),
            (line(prize=1), r"^INVALID: invoice.lines\[1\]: there is no field 'prize'. Did you mean 'price'"),
            (line(price="1,50"), "^INVALID: .*not a number"),
            (line(name="a\x01"), r"^INVALID: .*U\+0001"),
            (PLAIN | {"kind": "credit-note", "typeCode": 380}, "^INVALID: invoice.kind"),
            (PLAIN | {"cashDiscounts": [{"days": 7, "percent": 2.125}]}, "^INVALID: invoice.cashDiscounts"),
            folder="none",
        )
        self.assert_fail(
            self.write,
            (PLAIN | {"buyerReference": None, "payments": []}, "BR-DE-1: .*BR-DE-15"),
            (PLAIN | {"seller": SELLER | {"phone": None, "email": None}}, "BR-DE-6.*BR-DE-7.*R020"),
            (PLAIN | {"paymentTerms": "#SKONTO#TAGE=14#PROZENT=2#"}, "BR-DE-18"),
            (PLAIN | {"payments": [{"debitedAccount": IBAN}]}, "R061.*BR-DE-30"),
            folder="none",
            profile="XRECHNUNG",
        )
        self.assertEqual(self.tree("none"), {})

    def test_the_official_rules_accept_what_is_written(self):
        abroad = {"buyer": BUYER | {"vatId": "FR12345678901"}, "deliveryDate": "2027-01-02", "deliverTo": {"country": "FR"}}
        invoices = [PLAIN, RICH, RICH | {"kind": "credit-note"}, *(exempt(category, **abroad) for category in ("E", "AE", "K", "G"))]
        invoices += [exempt("O", seller=SELLER | {"vatId": None, "id": "7"}), PLAIN | {"lines": [TEA | {"taxRate": 0, "taxCategory": "Z"}]}]
        invoices += [PLAIN | {"payments": [{"debitedAccount": IBAN}], "mandate": "M-1", "creditorId": "DE98ZZZ09999999999"}]
        units = re.search(r"COMMON_UNITS = _codes\((.*?)\)", (KIT / "einvoice/invoice_codes.py").read_text(), re.DOTALL)[1]
        invoices += [PLAIN | {"lines": [TEA | {"unit": unit} for unit in re.findall(r"\w+", units)]}]
        public = self.read(*(file.read_bytes() for file in public_examples())) if einvoices.PUBLIC.is_dir() else []
        own = len(invoices)
        invoices += map(corrected, public)
        results = self.write(*invoices, folder="judged", units=["ZZ", "KW", "MK"])
        self.assertEqual([each for each in results if isinstance(each, str)], [])
        for given, result in zip(invoices[own:], results[own:], strict=True):
            self.assertEqual(substance(result["invoice"]), substance(given))
        self.assertEqual(schema_errors((self.files / "judged").iterdir()), "")
        # This one shows that the rules were run.
        self.put("judged/wrong.xml", changed((self.files / "judged/0.xml").read_text(), GrandTotalAmount="1.00"))
        broken = broken_rules(self.files / "judged", "cii", temporary_folder(self.addCleanup))
        self.assertEqual({name: rules for name, rules in broken.items() if rules}, {"wrong.xml": {"BR-CO-15", "BR-CO-16"}})


def corrected(invoice):
    """Without the flaws of the public examples that `write` refuses."""
    invoice = copy.deepcopy(invoice) | {"attachments": []}
    for line in invoice["lines"]:
        if any(each["line"] == line["id"] for each in invoice["differences"]):
            line.update(quantity=-1 if line["net"] < 0 else 1, price=abs(line["net"]), priceQuantity=None, allowances=[], charges=[])
    for payment in invoice["payments"]:
        payment["account"] = IBAN if payment["code"] == "58" else payment["account"]
    for entry in invoice["taxes"]:
        entry["exemptionCode"] = entry["exemptionCode"] and entry["exemptionCode"].upper()
    if invoice["taxCurrency"] == invoice["currency"]:
        invoice["taxCurrency"] = invoice["totals"]["taxInTaxCurrency"] = None
    for party in (invoice["seller"], invoice["buyer"]):
        if not party["endpoint"]:
            party.update(endpoint=party["email"], endpointScheme=party["email"] and "EM")
    return invoice


def substance(invoice):
    return {name: value for name, value in invoice.items() if name not in ("syntax", "specification", "differences", "acceptedRules")}


# The official rules that `read` has too.
KEPT = r"BR-(0[1-79]|1[1-8]|2[0-7]|3[1-36-8]|4[1-9]|5[356]|6[23]|CO-(04|1[0-8]|26)|(S|Z|E|AE|IC|G|O)-(0[5-79]|10))"


@long
class Comparison(InvoiceCase):
    def test_damaged_examples_are_judged_as_by_the_official_rules(self):
        chance = random.Random(SEED)
        for syntax in ("cii", "ubl"):
            folder, changes = temporary_folder(self.addCleanup), {}
            for file in public_examples(syntax):
                changes[f"{file.stem}.xml"] = file.stem, "nothing"
                (folder / f"{file.stem}.xml").write_bytes(file.read_bytes())
                for number in range(20):
                    tree = ElementTree.parse(file)
                    changes[f"{file.stem}-{number}.xml"] = file.stem, damage(tree, chance)
                    tree.write(folder / f"{file.stem}-{number}.xml")
            official = broken_rules(folder, syntax, temporary_folder(self.addCleanup))
            ours = self.read(*((folder / name).read_bytes() for name in changes))
            self.assertGreater(sum(isinstance(each, str) for each in ours), 50)
            for (name, (source, change)), outcome in zip(changes.items(), ours, strict=True):
                with self.subTest(file=name, change=change):
                    new = official[name] - official[f"{source}.xml"]
                    if isinstance(outcome, str):
                        self.assertTrue(new, outcome)
                    else:
                        self.assertEqual([rule for rule in new if re.fullmatch(KEPT, rule)], [])


def damage(tree, chance):
    """Changes an amount, or removes an element that has text."""
    leaves = [(parent, leaf) for parent in tree.iter() for leaf in parent if not len(leaf) and (leaf.text or "").strip()]
    if chance.random() < 0.4:
        parent, leaf = chance.choice([each for each in leaves if each[1].tag.endswith("Amount")])
        leaf.text = str(Decimal(leaf.text) + chance.choice([2, 100]))
        verb = "raised"
    else:
        parent, leaf = chance.choice(leaves)
        parent.remove(leaf)
        verb = "removed"
    return f"{verb} {parent.tag.partition('}')[2]}/{leaf.tag.partition('}')[2]}"


if __name__ == "__main__":
    unittest.main()
