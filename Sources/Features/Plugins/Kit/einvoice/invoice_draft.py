"""Completes the invoice that an author gives to `write`. A value that is given is kept, and checked later."""

from __future__ import annotations

import difflib
import re
from decimal import Decimal

import invoice_sums as sums
from invoice_codes import CREDIT_NOTE_TYPES
from invoice_reader import blank, cash_discounts, converted
from invoice_rules import SUMS
from invoice_shape import INVOICE, Field, Shape
from thalweg_plugin import Failure, Json, Row

# What `read` says about a file, so that its result can be written.
_IGNORED = ("syntax", "specification", "differences", "acceptedRules")
_DISCOUNT = {name: Field("", "", "number") for name in ("days", "percent", "base")}
_DRAFT = INVOICE | {
    "kind": Field("", ""),
    "bookingAmount": Field("", "", "amount"),
    "cashDiscounts": Field("", "", _DISCOUNT, is_list=True),
}
_DECIMALS = 12
_NOT_IN_XML = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\ud800-\udfff\ufffe\uffff]")


def invalid(place: str, text: str) -> Failure:
    return Failure("INVALID", f"{place}: {text}.", final=True)


def _typed(value: Json, kind: str | Shape, place: str) -> Json:
    if not isinstance(kind, str):
        return _object(value, kind, place)
    if isinstance(value, (bool, dict, list)) or value is None:
        raise invalid(place, "expected a text or a number")
    if isinstance(value, Decimal) and kind not in ("number", "amount"):
        raise invalid(place, f"expected a text, not {value}")
    # A quotient, like a net price from a gross one, has 34 digits.
    if isinstance(value, Decimal) and abs(value) < 10**18 and value != (short := round(value, _DECIMALS)):
        value = short
    text = f"{value:f}" if isinstance(value, Decimal) else str(value).strip()
    if found := _NOT_IN_XML.search(text):
        raise invalid(place, f"XML cannot have the character U+{ord(found[0]):04X}")
    try:
        return converted(text, kind) if text else None
    except ValueError as error:
        raise invalid(place, str(error)) from None


def _object(given: Json, fields: Shape, place: str) -> Row:
    if not isinstance(given, dict):
        raise invalid(place, "expected an object")
    result = blank(fields)
    for name, value in given.items():
        if name not in fields:
            near = difflib.get_close_matches(name, fields, 1)
            hint = f"Did you mean '{near[0]}'? " if near else ""
            raise invalid(place, f"there is no field '{name[:60]}'. {hint}The fields are {', '.join(fields)}")
        if value is None:
            continue
        if not fields[name].is_list:
            result[name] = _typed(value, fields[name].type, f"{place}.{name}")
        elif isinstance(value, list):
            result[name] = [_typed(each, fields[name].type, f"{place}.{name}[{n}]") for n, each in enumerate(value, 1)]
        else:
            raise invalid(f"{place}.{name}", "expected a list")
    return result


def _fill(part: Row, **defaults: Json) -> None:
    part.update({name: value for name, value in defaults.items() if part[name] is None})


def completed(given: Row) -> Row:
    invoice = _object({name: value for name, value in given.items() if name not in _IGNORED}, _DRAFT, "invoice")
    if invoice["attachments"]:
        raise invalid("invoice.attachments", "they cannot be written. Give them to the pdf job instead")
    _fill(invoice, typeCode="381" if invoice["kind"] == "credit-note" else "380")
    kind = "credit-note" if invoice["typeCode"] in CREDIT_NOTE_TYPES else "invoice"
    if invoice["kind"] not in (None, kind):
        raise invalid("invoice.kind", f"expected 'invoice' or 'credit-note', and the typeCode means '{kind}'")
    for name in ("seller", "buyer", "totals"):
        _fill(invoice, **{name: blank(INVOICE[name].type)})
    for name, party in (("seller", invoice["seller"]), ("buyer", invoice["buyer"])):
        if not party["endpointScheme"] or not party["endpoint"]:
            _fill(party, endpoint=party["email"])
            party["endpointScheme"] = "EM" if "@" in (party["endpoint"] or "") else None
        if party["idScheme"] and not party["id"]:
            raise invalid(f"invoice.{name}.idScheme", "it needs an id")
    for payment in invoice["payments"]:
        _fill(payment, code="59" if payment["debitedAccount"] else "58" if payment["account"] else None)
        for name in ("account", "debitedAccount"):
            payment[name] = payment[name] and "".join(payment[name].split()).upper()
    _add_cash_discounts(invoice)
    _compute(invoice)
    expected = invoice["totals"]["gross"] * (-1 if kind == "credit-note" else 1)
    if invoice["bookingAmount"] not in (None, expected):
        raise invalid("invoice.bookingAmount", f"the totals and the kind give {expected}")
    return invoice


def _add_cash_discounts(invoice: Row) -> None:
    wanted, terms = invoice["cashDiscounts"], invoice["paymentTerms"]
    if wanted and not cash_discounts(terms):
        lines = [terms] if terms else []
        for each in wanted:
            base = "" if each["base"] is None else f"BASISBETRAG={each['base']:.2f}#"
            lines.append(f"#SKONTO#TAGE={each['days']}#PROZENT={each['percent'] or 0:.2f}#{base}")
        invoice["paymentTerms"] = terms = "\n".join(lines)
    if wanted and cash_discounts(terms) != wanted:
        text = "each needs whole days and a percent with up to two decimals, and must agree with paymentTerms"
        raise invalid("invoice.cashDiscounts", text)


def _compute(invoice: Row) -> None:
    for number, line in enumerate(invoice["lines"], 1):
        _fill(line, id=str(number), unit="C62", net=sums.line_net(line))
    for item in (*invoice["lines"], *invoice["allowances"], *invoice["charges"]):
        # A rate of 0 has several legal reasons, so only the author can choose its category.
        _fill(item, taxCategory="S" if item["taxRate"] else None)
        _fill(item, taxRate=Decimal(0) if item["taxCategory"] in ("Z", "E", "AE", "K", "G") else None)
    bases = sums.tax_bases(invoice)
    listed = set(map(sums.tax_key, invoice["taxes"]))
    for category, rate in (key for key in bases if key[0] and key not in listed):
        invoice["taxes"].append(blank(INVOICE["taxes"].type) | {"category": category, "rate": rate or None})
    for entry in invoice["taxes"]:
        _fill(entry, rate=None if entry["category"] == "O" else Decimal(0), net=bases.get(sums.tax_key(entry)))
        _fill(entry, tax=sums.tax_of(entry))
        entry["exemptionCode"] = entry["exemptionCode"] and entry["exemptionCode"].upper()
    for name in SUMS:
        _fill(invoice["totals"], **{name: sums.expected_total(invoice, name)})
    if invoice["totals"]["taxInTaxCurrency"] is not None and not invoice["taxCurrency"]:
        raise invalid("invoice.totals.taxInTaxCurrency", "it needs invoice.taxCurrency")
