"""What the checks need to know of the code lists."""

from __future__ import annotations

import re
from functools import cache
from pathlib import Path

from thalweg_plugin import Failure


def _codes(text: str) -> frozenset[str]:
    return frozenset(text.split())


CREDIT_NOTE_TYPES = _codes("81 83 261 262 296 308 381 396 420 458 502 503 532")
INVOICE_TYPES = _codes(
    "71 80 82 84 102 130 202 203 204 211 218 219 295 325 326 331 380 382 383 384 385 386 387 388 389 390 393 394 395 "
    "456 457 471 472 473 500 501 527 553 575 623 633 751 780 817 870 875 876 877 935"
)
XRECHNUNG_TYPES = _codes("326 380 381 384 389 875 876 877")
PAYMENT_CODES = frozenset(map(str, [*range(1, 69), 70, *range(74, 79), *range(91, 99), "ZZZ"]))
# Of more than 2,000. Any three letters would also let through what people make up, such as PCS.
COMMON_UNITS = _codes(
    "C62 H87 EA NAR PR SET DZN LS P1 E48 IE SEC MIN HUR DAY WEE MON QAN ANN MGM GRM KGM TNE MMT CMT MTR KMT CMK "
    "MTK MLT LTR HLT MTQ KWH MWH KWT E34 XBG XBO XBX XCT XPK XPP XPX XRO"
)
# Each VAT category, and its name in the ids of rules.
CATEGORIES = {"S": "S", "Z": "Z", "E": "E", "AE": "AE", "K": "IC", "G": "G", "O": "O", "L": "AF", "M": "AG", "B": "B"}


@cache
def countries() -> frozenset[str]:
    """Those of ISO 3166, Kosovo and Northern Ireland."""
    try:
        table = Path("/usr/share/zoneinfo/iso3166.tab").read_text(encoding="utf-8")
    except FileNotFoundError:
        text = "The list of countries is missing. Install it with: apt install tzdata"
        raise Failure("NOT_SUPPORTED", text, final=True) from None
    return frozenset([*re.findall(r"^[A-Z]{2}\b", table, re.MULTILINE), "1A", "XI"])


def is_iban(account: str) -> bool:
    if not re.fullmatch(r"[A-Z]{2}[0-9]{2}[A-Z0-9]{11,30}", account):
        return False
    return int("".join(str(int(letter, 36)) for letter in account[4:] + account[:4])) % 97 == 1
