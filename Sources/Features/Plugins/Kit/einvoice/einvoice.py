"""Reads and writes electronic invoices that follow EN 16931."""

from __future__ import annotations

import base64
import binascii
import decimal
import re
from collections.abc import Iterable

import invoice_files
import invoice_issuing
import invoice_reader
import invoice_rules
from invoice_draft import completed
from invoice_writer import cii
from thalweg_plugin import Failure, Job, Json, Plugin, Row

SHOWN_PROBLEMS = 10

plugin = Plugin(decimals=True)
# Each call's thread starts from this context. No product of the numbers that are accepted is rounded in it.
decimal.DefaultContext.prec = 100


def require_none(job: Job, problems: Iterable[tuple[str, str]], remedy: str) -> None:
    texts = [f"{rule}: {text}." for rule, text in dict.fromkeys(problems)]
    for text in texts[:1000]:
        job.log(text)
    if texts:
        more = f" The log has more of the {len(texts)} problems." if len(texts) > SHOWN_PROBLEMS else ""
        raise Failure("BAD_INVOICE", f"{' '.join(texts[:SHOWN_PROBLEMS])}{more} {remedy}", final=True)


@plugin.job("read")
def read(job: Job) -> Json:
    settings = job.arguments
    invoice = invoice_reader.read(invoice_files.load(job.read_file(settings["file"])))
    problems, accepted = list(invoice_rules.problems(invoice)), settings["acceptRules"]
    remedy = "Ask the sender for a correct invoice."
    if re.search(":(minimum|basicwl)$", invoice["specification"] or ""):
        remedy = "The profiles MINIMUM and BASIC WL do not hold a whole invoice. Ask the sender for EN 16931."
    require_none(job, (problem for problem in problems if problem[0] not in accepted), remedy)
    invoice["acceptedRules"] = sorted({rule for rule, _ in problems})
    save_attachments(job, invoice["attachments"], settings.get("attachmentsTo"))
    if "to" in settings:
        invoice["lines"] = job.write_rows(settings["to"], invoice["lines"])
    return invoice


def save_attachments(job: Job, attachments: list[Row], folder: str | None) -> None:
    texts = [attachment.pop("content") for attachment in attachments]
    try:
        contents = [folder and text and base64.b64decode("".join(text.split()), validate=True) for text in texts]
    except (binascii.Error, ValueError):
        raise invoice_files.bad_content("An attachment is not in Base64") from None
    for number, (attachment, content) in enumerate(zip(attachments, contents, strict=True), 1):
        attachment["path"] = None
        if folder and content:
            # The name is a stranger's, and two attachments may have the same.
            name = re.sub(r"[^\w.-]+", "_", re.split(r"[/\\]", attachment["name"] or "attachment")[-1])[-60:]
            attachment["path"] = job.write_file(f"{folder.removesuffix('/')}/{number}-{name}", [content])["path"]


@plugin.job("write")
def write(job: Job) -> Json:
    settings = job.arguments
    is_xrechnung = settings["profile"] == "XRECHNUNG"
    xml = cii(completed(settings["invoice"]), is_xrechnung=is_xrechnung)
    # The check sees what the receiver will see.
    invoice = invoice_reader.read(invoice_files.parse(xml))
    problems = [*invoice_rules.problems(invoice), *invoice_issuing.problems(invoice, settings["units"])]
    problems += invoice_issuing.xrechnung_problems(invoice) if is_xrechnung else []
    require_none(job, problems, "Correct 'invoice'.")
    return job.write_file(settings["file"], [xml], overwrite=settings["overwrite"]) | {"invoice": invoice}


if __name__ == "__main__":
    plugin.run()
