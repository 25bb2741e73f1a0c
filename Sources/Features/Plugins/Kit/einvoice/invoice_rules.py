"""The rules of EN 16931 for required fields, sums and VAT. Each check yields a rule's id and what is wrong."""

from __future__ import annotations

from collections.abc import Iterator
from decimal import Decimal

from invoice_codes import CATEGORIES, CREDIT_NOTE_TYPES, INVOICE_TYPES
from invoice_shape import INVOICE, Shape
from invoice_sums import CENT, ZERO, TaxKey, expected_total, tax_bases, tax_key, tax_of
from thalweg_plugin import Row

Problems = Iterator[tuple[str, str]]

# For each part of an invoice, the rules that require a field. Of `a or b`, one is enough.
Required = dict[str, dict[str, str]]
_REASON = "reason or reasonCode"
_REQUIRED: Required = {
    "": {
        "BR-01": "specification",
        "BR-02": "number",
        "BR-03": "date",
        "BR-04": "typeCode",
        "BR-05": "currency",
        "BR-16": "lines",
        "BR-CO-18": "taxes",
    },
    "seller": {"BR-06": "name", "BR-09": "country", "BR-CO-26": "vatId or id or registration"},
    "buyer": {"BR-07": "name", "BR-11": "country"},
    "payee": {"BR-17": "name"},
    "taxRepresentative": {"BR-18": "name", "BR-20": "country", "BR-56": "vatId"},
    "totals": {"BR-12": "lines", "BR-13": "net", "BR-14": "gross", "BR-15": "due"},
    "lines": {
        "BR-21": "id",
        "BR-22": "quantity",
        "BR-23": "unit",
        "BR-24": "net",
        "BR-25": "name",
        "BR-26": "price",
        "BR-CO-04": "taxCategory",
    },
    "allowances": {"BR-31": "amount", "BR-32": "taxCategory", "BR-33": _REASON},
    "charges": {"BR-36": "amount", "BR-37": "taxCategory", "BR-38": _REASON},
    "lines.allowances": {"BR-41": "amount", "BR-42": _REASON},
    "lines.charges": {"BR-43": "amount", "BR-44": _REASON},
    "taxes": {"BR-45": "net", "BR-46": "tax", "BR-47": "category"},
    "payments": {"BR-49": "code"},
    "precedingInvoices": {"BR-55": "number"},
}
# In the order in which they follow from each other.
SUMS = {
    "lines": ("BR-CO-10", "the sum of the lines"),
    "allowances": ("BR-CO-11", "the sum of the allowances"),
    "charges": ("BR-CO-12", "the sum of the charges"),
    "net": ("BR-CO-13", "lines - allowances + charges"),
    "tax": ("BR-CO-14", "the sum of the taxes"),
    "gross": ("BR-CO-15", "net + tax"),
    "due": ("BR-CO-16", "gross - prepaid + rounding"),
}
_TAXED = ("S", "L", "M", "B")
_EXEMPT = ("E", "AE", "K", "G", "O")


def parts(invoice: Row, path: str) -> list[tuple[str, Row]]:
    """The objects at a path like `lines.charges`, each with its place, like `lines[2].charges[1].`."""
    found = [("", invoice)]
    for name in filter(None, path.split(".")):
        found = [
            (f"{place}{name}[{number}]." if isinstance(value, list) else f"{place}{name}.", item)
            for place, parent in found
            if (value := parent[name])
            for number, item in enumerate(value if isinstance(value, list) else [value], 1)
        ]
    return found


def missing(invoice: Row, required: Required) -> Problems:
    for path, rules in required.items():
        choices = [(rule, names, names.split(" or ")) for rule, names in rules.items()]
        for place, part in parts(invoice, path):
            for rule, text, names in choices:
                if part[names[0]] in (None, []) and not any(part[name] for name in names[1:]):
                    yield rule, f"{place}{text} is missing"


def problems(invoice: Row) -> Problems:
    yield from missing(invoice, _REQUIRED)
    yield from _fields(invoice)
    for path in _AMOUNTS:
        for place, part in parts(invoice, path):
            for name in _AMOUNTS[path]:
                if part[name] and part[name] % CENT:
                    yield "BR-DEC", f"{place}{name} is {part[name]}, which has more than two decimals"
    yield from _sums(invoice)
    yield from _items(invoice)
    yield from _breakdown(invoice)
    yield from _identifiers(invoice)


def _amounts(fields: Shape, path: str = "") -> dict[str, list[str]]:
    found = {path: [name for name, field in fields.items() if field.type == "amount"]}
    for name, field in fields.items():
        found |= {} if isinstance(field.type, str) else _amounts(field.type, f"{path}.{name}")
    return {path: names for path, names in found.items() if names}


_AMOUNTS = _amounts(INVOICE)


def _fields(invoice: Row) -> Problems:
    code = invoice["typeCode"]
    if code and code not in (INVOICE_TYPES if invoice["kind"] == "invoice" else CREDIT_NOTE_TYPES):
        yield "BR-CL-01", f"typeCode {code[:20]} is not known for the kind '{invoice['kind']}'"
    # By the standard it charges the buyer, but some programs write a cancellation that way.
    if invoice["kind"] == "credit-note" and (gross := invoice["totals"]["gross"] or 0) < 0:
        text = "which may be a refund or a charge. A credit note states a refund as a positive amount"
        yield "CREDIT-SIGN", f"totals.gross of the credit note is {gross}, {text}"
    if invoice["periodStart"] and invoice["periodEnd"] and invoice["periodEnd"] < invoice["periodStart"]:
        yield "BR-29", "periodEnd is before periodStart"
    if invoice["taxCurrency"] and invoice["totals"]["taxInTaxCurrency"] is None:
        yield "BR-53", "totals.taxInTaxCurrency is missing"
    for place, line in parts(invoice, "lines"):
        if (line["price"] or 0) < 0:
            yield "BR-27", f"{place}price is negative; make the quantity negative instead"
    for rule, name in (("BR-62", "seller"), ("BR-63", "buyer")):
        if invoice[name]["endpoint"] and not invoice[name]["endpointScheme"]:
            yield rule, f"{name}.endpointScheme is missing"


def _slack(invoice: Row) -> Decimal:
    """ZUGFeRD's profile EXTENDED allows a cent for each item."""
    is_extended = (invoice["specification"] or "").endswith(":extended")
    return CENT * sum(len(invoice[name]) for name in ("lines", "allowances", "charges")) if is_extended else ZERO


def _sums(invoice: Row) -> Problems:
    for name, (rule, formula) in SUMS.items():
        stated, expected = invoice["totals"][name], expected_total(invoice, name)
        if stated is not None and abs(stated - expected) > (ZERO if name in ("tax", "due") else _slack(invoice)):
            yield rule, f"totals.{name} is {stated}, but {formula} is {expected}"


def _items(invoice: Row) -> Problems:
    listed = {entry["category"] for entry in invoice["taxes"]}
    for group, number in (("lines", "05"), ("allowances", "06"), ("charges", "07")):
        for place, item in parts(invoice, group):
            category, rate = item["taxCategory"], item["taxRate"]
            if category not in CATEGORIES:
                if category:
                    yield "BR-CL-18", f"{place}taxCategory '{category[:20]}' is none of {', '.join(CATEGORIES)}"
                continue
            rule = f"BR-{CATEGORIES[category]}-"
            if category not in listed:
                listed.add(category)
                yield rule + "01", f"taxes has no entry for the category {category}"
            if category == "O":
                fits, wanted = rate is None, "absent"
            elif category == "S":
                fits, wanted = (rate or 0) > 0, "above 0"
            else:
                fits, wanted = (rate is not None and rate >= 0, "0 or more") if category in _TAXED else (rate == 0, "0")
            if not fits:
                yield rule + number, f"{place}taxRate must be {wanted} in the category {category}"


def _breakdown(invoice: Row) -> Problems:
    stated: dict[TaxKey, Decimal] = {}
    for place, entry in parts(invoice, "taxes"):
        category, tax = entry["category"], entry["tax"] or ZERO
        if category not in CATEGORIES:
            if category:
                yield "BR-CL-17", f"{place}category '{category[:20]}' is none of {', '.join(CATEGORIES)}"
            continue
        rule = f"BR-{CATEGORIES[category]}-"
        stated[tax_key(entry)] = stated.get(tax_key(entry), ZERO) + (entry["net"] or ZERO)
        if entry["rate"] is None and category != "O":
            yield "BR-48", f"{place}rate is missing"
        # The standard's own checks allow less than one unit of the currency, for tax that was rounded in each line.
        if category in _TAXED and abs(tax - tax_of(entry)) >= 1:
            yield "BR-CO-17", f"{place}tax is {tax}, but {entry['rate']} % of {entry['net']} is {tax_of(entry)}"
        if category not in _TAXED and tax:
            yield rule + "09", f"{place}tax must be 0 in the category {category}"
        has_reason = bool(entry["exemptionReason"] or entry["exemptionCode"])
        if has_reason != (category in _EXEMPT) and category != "B":
            state = "is not allowed" if has_reason else "is missing"
            yield rule + "10", f"{place}exemptionReason or exemptionCode {state} in the category {category}"
    bases, listed = tax_bases(invoice), {category for category, _ in stated}
    for key in stated | bases:
        net, expected = stated.get(key, ZERO), bases.get(key, ZERO)
        if key[0] in listed and abs(net - expected) >= max(Decimal(1), _slack(invoice) + CENT):
            yield base_problem(key, net, expected)
    if "O" in listed and len(listed) > 1:
        yield "BR-O-11", "the category O cannot be mixed with others"


def base_problem(key: TaxKey, net: Decimal, expected: Decimal) -> tuple[str, str]:
    text = f"taxes has the net {net} for the category {key[0]} at {key[1]} %, but its items add up to {expected}"
    return f"BR-{CATEGORIES[key[0] or '']}-08", text


def _identifiers(invoice: Row) -> Problems:
    seller, buyer = invoice["seller"], invoice["buyer"]
    vat_id = seller["vatId"] or (invoice["taxRepresentative"] or {}).get("vatId")
    used = {line["taxCategory"] for line in invoice["lines"]}
    for category in (each for each in CATEGORIES if each in used and each != "B"):
        rule = f"BR-{CATEGORIES[category]}-02"
        if category == "O":
            if vat_id or buyer["vatId"]:
                yield rule, "no party may have a vatId in the category O"
        elif category in ("K", "G") and not vat_id:
            yield rule, f"seller.vatId is missing, which the category {category} needs"
        elif not vat_id and not seller["taxNumber"]:
            yield rule, "seller.vatId or taxNumber is missing"
        if category in ("K", "AE") and not (buyer["vatId"] or (category == "AE" and buyer["registration"])):
            yield rule, f"buyer.vatId is missing, which the category {category} needs"
    if "K" in used and not (invoice["deliveryDate"] or invoice["periodStart"] or invoice["periodEnd"]):
        yield "BR-IC-11", "deliveryDate or a period is missing, which the category K needs"
    if "K" in used and not (invoice["deliverTo"] or {}).get("country"):
        yield "BR-IC-12", "deliverTo.country is missing, which the category K needs"
