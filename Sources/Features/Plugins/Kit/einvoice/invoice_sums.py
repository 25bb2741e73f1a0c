"""How the amounts of an invoice follow from each other. A missing amount counts as zero."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from decimal import ROUND_HALF_UP, Decimal

from thalweg_plugin import Row

ZERO, CENT = Decimal("0.00"), Decimal("0.01")
TaxKey = tuple[str | None, Decimal]


def rounded(value: Decimal) -> Decimal:
    return value.quantize(CENT, ROUND_HALF_UP) + ZERO


def total(items: Iterable[Row], name: str) -> Decimal:
    return sum((item[name] or ZERO for item in items), ZERO)


def line_net(line: Row) -> Decimal | None:
    if line["quantity"] is None or line["price"] is None:
        return None
    goods = rounded(line["quantity"] * line["price"] / (line["priceQuantity"] or 1))
    return goods + total(line["charges"], "amount") - total(line["allowances"], "amount")


def differences(lines: list[Row]) -> list[Row]:
    """EN 16931 has no rule for these. Peppol's allows two cents."""
    return [
        {"line": line["id"], "stated": line["net"], "computed": net}
        for line in lines
        if (net := line_net(line)) is not None and line["net"] is not None and abs(net - line["net"]) > 2 * CENT
    ]


def tax_key(entry: Row) -> TaxKey:
    return entry["category"], entry["rate"] or ZERO


def tax_bases(invoice: Row) -> dict[TaxKey, Decimal]:
    bases: dict[TaxKey, Decimal] = defaultdict(lambda: ZERO)
    for group, name, sign in (("lines", "net", 1), ("charges", "amount", 1), ("allowances", "amount", -1)):
        for item in invoice[group]:
            bases[item["taxCategory"], item["taxRate"] or ZERO] += sign * (item[name] or ZERO)
    return dict(bases)


def tax_of(entry: Row) -> Decimal:
    return rounded((entry["net"] or ZERO) * (entry["rate"] or ZERO) / 100)


def expected_total(invoice: Row, name: str) -> Decimal:
    """From the totals before it, as they are stated."""
    parts = {"lines": ("lines", "net"), "tax": ("taxes", "tax")}
    stated: dict[str, Decimal] = {key: value or ZERO for key, value in invoice["totals"].items()}
    if name == "net":
        return stated["lines"] - stated["allowances"] + stated["charges"]
    if name == "gross":
        return stated["net"] + stated["tax"]
    if name == "due":
        return stated["gross"] - stated["prepaid"] + stated["rounding"]
    group, member = parts.get(name, (name, "amount"))
    return total(invoice[group], member)
