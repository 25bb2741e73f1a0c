"""Takes the fields out of CII or UBL, as they are stated."""

from __future__ import annotations

import re
from collections.abc import Callable
from datetime import date
from decimal import Decimal
from typing import Any

import invoice_shape as shape
from invoice_codes import CREDIT_NOTE_TYPES
from invoice_files import bad_content, etree
from invoice_sums import ZERO, differences
from thalweg_plugin import Failure, Json, Row

_NUMBER = re.compile(r"[-+]?(0*[0-9]{1,18}(\.[0-9]{0,24})?|\.[0-9]{1,24})")
_DATE = re.compile(r"([0-9]{8})|([0-9]{4}-[0-9]{2}-[0-9]{2})(Z|[-+][0-9]{2}:[0-9]{2})?")
CASH_DISCOUNT = re.compile(
    r"#SKONTO#TAGE=([0-9]{1,4})#PROZENT=([0-9]{1,3}\.[0-9]{2})(?:#BASISBETRAG=(-?[0-9]{1,18}\.[0-9]{2}))?#"
)
_PLAIN_PATH = re.compile(r"\w+:\w+(/\w+:\w+)*(/@\w+)?")
_Reader = Callable[[Any], Json]


def converted(text: str, kind: str) -> Json:
    if kind in ("number", "amount"):
        if not _NUMBER.fullmatch(text):
            raise ValueError(f"'{text[:60]}' is not a number like 1234.50")
        return Decimal(text)
    if kind == "date":
        day = _DATE.fullmatch(text)
        try:
            return date.fromisoformat(day[1] or day[2] if day else "")
        except ValueError:
            raise ValueError(f"'{text[:60]}' is not a date like 2027-01-31") from None
    return text


class _Step:
    """The plain paths of some fields as a tree. One walk along it costs much less than an XPath for each of them."""

    def __init__(self) -> None:
        self.children: dict[str, _Step] = {}
        # The fields that end here, each with its attribute if it is one.
        self.ends: list[tuple[str, str]] = []

    def add(self, name: str, path: str, namespaces: dict[str, str]) -> None:
        elements, _, attribute = path.partition("/@")
        step = self
        for prefix, local in (each.split(":") for each in elements.split("/")):
            step = step.children.setdefault(f"{{{namespaces[prefix]}}}{local}", _Step())
        step.ends.append((name, attribute))

    def collect(self, parent: Any, found: dict[str, list[Any]]) -> None:
        for node in parent:
            if step := self.children.get(node.tag):
                for name, attribute in step.ends:
                    found.setdefault(name, []).append(node.get(attribute, "") if attribute else node)
                if step.children:
                    step.collect(node, found)


def _field_reader(name: str, field: shape.Field, is_cii: bool) -> Callable[[Any, list[Any]], Json]:
    kind = field.type
    members = None if isinstance(kind, str) else _reader(kind, is_cii)

    def value(node: Any) -> Json:
        if members:
            return members(node)
        is_attribute = isinstance(node, str)
        if not is_attribute and len(node):
            raise bad_content(f"Line {node.sourceline}: '{name}' has elements in it")
        text = (node if is_attribute else node.text or "").strip()
        try:
            return converted(text, str(kind)) if text else None
        except ValueError as error:
            raise bad_content(f"Line {node.sourceline}: {name}: {error}") from None

    def read(parent: Any, nodes: list[Any]) -> Json:
        if len(nodes) == 1 and not field.is_list:
            return value(nodes[0])
        values = [each for node in nodes if (each := value(node)) is not None]
        if field.is_list or not values:
            return values if field.is_list else None
        if kind == "lines":
            return "\n".join(values)
        if values.count(values[0]) < len(values):
            raise bad_content(f"The element in line {parent.sourceline} has several values for '{name}'")
        return values[0]

    return read


def _reader(fields: shape.Shape, is_cii: bool) -> _Reader:
    namespaces = shape.CII_NAMESPACES if is_cii else shape.UBL_NAMESPACES
    plain, searches = _Step(), {}
    for name, field in fields.items():
        path = re.sub(r"(?<![\w:@'])(?=[A-Z])", "ram:", field.cii) if is_cii else field.ubl
        if _PLAIN_PATH.fullmatch(path):
            plain.add(name, path, namespaces)
        else:
            searches[name] = etree.XPath(path, namespaces=namespaces, regexp=False, smart_strings=False)
    readers = [(name, _field_reader(name, field, is_cii), field.is_list) for name, field in fields.items()]

    def read(node: Any) -> Row:
        found = {name: nodes for name, search in searches.items() if (nodes := search(node))}
        plain.collect(node, found)
        return {
            name: reader(node, found[name]) if name in found else [] if is_list else None
            for name, reader, is_list in readers
        }

    return read


_read_cii, _read_ubl = _reader(shape.INVOICE, True), _reader(shape.INVOICE, False)
_total_currencies = etree.XPath("a:LegalMonetaryTotal/*/@currencyID", namespaces=shape.UBL_NAMESPACES)


def blank(fields: str | shape.Shape) -> Row:
    return {} if isinstance(fields, str) else {name: [] if each.is_list else None for name, each in fields.items()}


def cash_discounts(terms: str | None) -> list[Row]:
    return [
        {"days": int(days), "percent": Decimal(percent), "base": Decimal(base) if base else None}
        for days, percent, base in CASH_DISCOUNT.findall(terms or "")
    ]


def read(root: Any) -> Row:
    """The invoice, which is not checked yet."""
    if root.tag not in (shape.CII_ROOT, shape.UBL_INVOICE, shape.UBL_CREDIT_NOTE):
        is_old = root.tag.endswith("}CrossIndustryDocument")
        what = "ZUGFeRD 1, which does not follow EN 16931" if is_old else f"no e-invoice, but '{root.tag[:200]}'"
        raise Failure("NO_INVOICE", f"The XML is {what}. Ask its sender for CII or UBL.", final=True)
    invoice: Row = (_read_cii if root.tag == shape.CII_ROOT else _read_ubl)(root)
    for name in ("seller", "buyer", "totals"):
        invoice[name] = invoice[name] or blank(shape.INVOICE[name].type)
    # UBL has the date of delivery in the element of its address.
    if not any((invoice["deliverTo"] or {}).values()):
        invoice["deliverTo"] = None
    if invoice["currency"] and (others := set(_total_currencies(root)) - {invoice["currency"]}):
        raise bad_content(f"The invoice is in {invoice['currency'][:10]}, but a total is in {min(others)[:10]}")
    totals = invoice["totals"]
    for name in ("allowances", "charges", "tax", "prepaid", "rounding"):
        totals[name] = ZERO if totals[name] is None else totals[name]
    for payment in invoice["payments"]:
        for name in ("account", "debitedAccount"):
            payment[name] = payment[name] and "".join(payment[name].split()).upper()
    is_credit = root.tag == shape.UBL_CREDIT_NOTE or invoice["typeCode"] in CREDIT_NOTE_TYPES
    return {
        "kind": "credit-note" if is_credit else "invoice",
        "syntax": "CII" if root.tag == shape.CII_ROOT else "UBL",
        **invoice,
        "bookingAmount": -totals["gross"] if is_credit and totals["gross"] else totals["gross"],
        "cashDiscounts": cash_discounts(invoice["paymentTerms"]),
        "differences": differences(invoice["lines"]),
    }
