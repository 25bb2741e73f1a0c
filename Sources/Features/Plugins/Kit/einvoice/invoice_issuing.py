"""The stricter rules for the invoices that we issue: codes, exact sums, and those of XRechnung."""

from __future__ import annotations

import re
from collections.abc import Collection

from invoice_codes import CATEGORIES, COMMON_UNITS, PAYMENT_CODES, XRECHNUNG_TYPES, countries, is_iban
from invoice_reader import CASH_DISCOUNT
from invoice_rules import Problems, Required, base_problem, missing, parts
from invoice_sums import ZERO, tax_bases, tax_key, total
from thalweg_plugin import Row

_TRANSFERS = ("30", "58")
_XRECHNUNG: Required = {
    "": {"BR-DE-1": "payments", "BR-DE-15": "buyerReference"},
    "seller": {
        "BR-DE-3": "city",
        "BR-DE-4": "postcode",
        "BR-DE-5": "contact",
        "BR-DE-6": "phone",
        "BR-DE-7": "email",
        "PEPPOL-EN16931-R020": "endpoint",
    },
    "buyer": {"BR-DE-8": "city", "BR-DE-9": "postcode", "PEPPOL-EN16931-R010": "endpoint"},
    "taxes": {"BR-DE-14": "rate"},
}
_DIRECT_DEBIT: Required = {"": {"PEPPOL-EN16931-R061": "mandate", "BR-DE-30": "creditorId"}}
# Of these codes, only the form is checked.
_FORMS = [
    ("BR-CL-04", [""], "currency", "[A-Z]{3}", "EUR"),
    ("BR-CL-05", [""], "taxCurrency", "[A-Z]{3}", "EUR"),
    ("BR-CL-10", ["seller", "buyer"], "idScheme", "0[0-9]{3}", "0088"),
    ("BR-CL-19", ["allowances", "lines.allowances"], "reasonCode", "[0-9]{2,3}", "95"),
    ("BR-CL-20", ["charges", "lines.charges"], "reasonCode", "[A-Z][A-Z0-9]{1,2}", "FC"),
    ("BR-CL-22", ["taxes"], "exemptionCode", "VATEX-[A-Z]{2}-[A-Z0-9-]+", "VATEX-EU-AE"),
    ("BR-CL-25", ["seller", "buyer"], "endpointScheme", "[09][0-9]{3}|A[NQSU]|EM", "EM or 0204"),
]


def problems(invoice: Row, units: Collection[str]) -> Problems:
    yield from _codes(invoice, units)
    for each in invoice["differences"]:
        text = f"the line {each['line']} has the net {each['stated']}, but its price gives {each['computed']}"
        yield "PEPPOL-EN16931-R120", text
    bases = tax_bases(invoice)
    for key in dict.fromkeys([*map(tax_key, invoice["taxes"]), *bases]):
        entries = [entry for entry in invoice["taxes"] if tax_key(entry) == key]
        if key[0] in CATEGORIES and (len(entries) > 1 or key not in bases):
            yield f"BR-{CATEGORIES[key[0] or '']}-01", f"taxes has an entry too many for {key[0]} at {key[1]} %"
        elif key[0] in CATEGORIES and total(entries, "net") != bases[key]:
            yield base_problem(key, total(entries, "net"), bases.get(key, ZERO))
    if any(category == "B" for category, _ in bases):
        yield "BR-B-01", "Italy's split payment, the category B, cannot be written"
    if invoice["totals"]["due"] > 0 and invoice["kind"] == "invoice":
        yield from missing(invoice, {"": {"BR-CO-25": "dueDate or paymentTerms"}})
    if any(value for name, value in (invoice["deliverTo"] or {}).items() if name != "name"):
        yield from missing(invoice, {"deliverTo": {"BR-57": "country"}})
    if invoice["taxCurrency"] and invoice["taxCurrency"] == invoice["currency"]:
        yield "PEPPOL-EN16931-R005", "taxCurrency must differ from currency"
    if invoice["payee"] and invoice["payee"]["name"] == invoice["seller"]["name"]:
        yield "BR-17", "payee must differ from the seller"
    for place, payment in parts(invoice, "payments"):
        if payment["code"] in _TRANSFERS and not payment["account"]:
            yield "BR-61", f"{place}account is missing"
        for rule, code, name in (("BR-DE-19", "58", "account"), ("BR-DE-20", "59", "debitedAccount")):
            if payment["code"] == code and payment[name] and not is_iban(payment[name]):
                yield rule, f"{place}{name} is not a correct IBAN"
    if len({payment["code"] for payment in invoice["payments"]}) > 1:
        yield "CII-SR-467", "all payments must have the same code"


def _codes(invoice: Row, units: Collection[str]) -> Problems:
    for rule, paths, name, form, example in _FORMS:
        for place, part in (found for path in paths for found in parts(invoice, path)):
            if part[name] and not re.fullmatch(form, part[name]):
                yield rule, f"{place}{name} is not a code like {example}"
    for name in ("seller", "buyer", "taxRepresentative", "deliverTo"):
        party = invoice[name] or {}
        if party.get("country") and party["country"] not in countries():
            yield "BR-CL-14", f"{name}.country is not a code of ISO 3166, like DE"
        if party.get("vatId") and party["vatId"][:2] not in countries() | {"EL"}:
            yield "BR-CO-09", f"{name}.vatId does not begin with a country's code"
    for place, line in parts(invoice, "lines"):
        if line["unit"] not in COMMON_UNITS and line["unit"] not in units:
            text = "is not a common code, like H87 or HUR. If UN/ECE Recommendation 20 or 21 has it, list it in 'units'"
            yield "BR-CL-23", f"{place}unit '{line['unit'][:20]}' {text}"
        if line["priceQuantity"] is not None and line["priceQuantity"] <= 0:
            yield "PEPPOL-EN16931-R121", f"{place}priceQuantity must be above 0"
    for place, payment in parts(invoice, "payments"):
        if payment["code"] and payment["code"] not in PAYMENT_CODES:
            yield "BR-CL-16", f"{place}code is not one of UNTDID 4461, like 58"


def xrechnung_problems(invoice: Row) -> Problems:
    yield from missing(invoice, _XRECHNUNG)
    seller = invoice["seller"]
    if (invoice["deliverTo"] or {}).get("country"):
        yield from missing(invoice, {"deliverTo": {"BR-DE-10": "city", "BR-DE-11": "postcode"}})
    if invoice["typeCode"] not in XRECHNUNG_TYPES:
        yield "BR-DE-17", f"typeCode is none of {', '.join(sorted(XRECHNUNG_TYPES))}"
    if invoice["typeCode"] == "384":
        yield from missing(invoice, {"": {"BR-DE-26": "precedingInvoices"}})
    for line in map(str.strip, (invoice["paymentTerms"] or "").splitlines()):
        if line.startswith("#") and not CASH_DISCOUNT.fullmatch(line):
            yield "BR-DE-18", "a line of paymentTerms begins with #, but is no cash discount"
    if seller["phone"] and len(re.findall("[0-9]", seller["phone"])) < 3:
        yield "BR-DE-27", "seller.phone has fewer than three digits"
    if seller["email"] and not re.fullmatch(r"[^@\s]+@[^@\s]+\.[^@\s.]+", seller["email"]):
        yield "BR-DE-28", "seller.email is not a mail address"
    is_debit = invoice["mandate"] or invoice["creditorId"]
    for place, payment in parts(invoice, "payments"):
        if payment["code"] in _TRANSFERS and (is_debit or payment["debitedAccount"]):
            yield "BR-DE-23", f"{place}code is a transfer, which has no mandate, creditorId or debitedAccount"
        if payment["code"] in ("48", "54", "55"):
            yield "BR-DE-24", f"{place}code is a card, whose number this job cannot write"
        if payment["code"] == "59" and (payment["account"] or payment["accountName"] or payment["bic"]):
            yield "BR-DE-25", f"{place}code is a direct debit, which has no account, accountName or bic"
        if payment["code"] in ("49", "59") or is_debit:
            yield from missing(invoice, _DIRECT_DEBIT)
            if not payment["debitedAccount"]:
                yield "BR-DE-31", f"{place}debitedAccount is missing"
