"""Writes an invoice as CII, in the order of its schema."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import date
from decimal import Decimal
from typing import Any

from invoice_codes import is_iban
from invoice_files import etree
from invoice_shape import CII_NAMESPACES, CII_ROOT
from invoice_sums import CENT
from thalweg_plugin import Json, Row

_STANDARD = "urn:cen.eu:en16931:2017"
_XRECHNUNG = _STANDARD + "#compliant#urn:xeinkauf.de:kosit:xrechnung_3.0"
_PROCESS = "urn:fdc:peppol.eu:2017:poacc:billing:01:1.0"


def _element(name: str) -> Any:
    prefix, _, local = name.rpartition(":")
    return etree.Element(f"{{{CII_NAMESPACES[prefix or 'ram']}}}{local}", nsmap=CII_NAMESPACES)


def _group(path: str, *children: Any) -> Any:
    """Nested elements around the children that are not None. Without any, None: XRechnung forbids empty elements."""
    inner = [child for child in children if child is not None]
    for name in reversed(path.split("/")) if inner else ():
        element = _element(name)
        element.extend(inner)
        inner = [element]
    return inner[0] if inner else None


def _value(path: str, value: Json, **attributes: str | None) -> Any:
    if value is None:
        return None
    outer, _, name = path.rpartition("/")
    element = _element(name)
    element.text = f"{value:f}" if isinstance(value, Decimal) else value
    element.attrib.update({key: text for key, text in attributes.items() if text})
    return _group(outer, element) if outer else element


def _amount(path: str, value: Decimal | None, **attributes: str | None) -> Any:
    """A fraction of a cent is kept, for the check to refuse."""
    return _value(path, value if value is None or value % CENT else value.quantize(CENT), **attributes)


def _date(path: str, day: date | None, prefix: str = "udt") -> Any:
    return _value(f"{path}/{prefix}:DateTimeString", day and day.isoformat().replace("-", ""), format="102")


def _party(name: str, party: Row | None) -> Any:
    get = (party or {}).get
    return _group(
        name,
        _value("GlobalID" if get("idScheme") else "ID", get("id"), schemeID=get("idScheme")),
        _value("Name", get("name")),
        _value("Description", get("legalInformation")),
        _value("SpecifiedLegalOrganization/ID", get("registration")),
        _group(
            "DefinedTradeContact",
            _value("PersonName", get("contact")),
            _value("TelephoneUniversalCommunication/CompleteNumber", get("phone")),
            _value("EmailURIUniversalCommunication/URIID", get("email")),
        ),
        _group(
            "PostalTradeAddress",
            _value("PostcodeCode", get("postcode")),
            _value("LineOne", get("street")),
            _value("LineTwo", get("street2")),
            _value("CityName", get("city")),
            _value("CountryID", get("country")),
        ),
        _value("URIUniversalCommunication/URIID", get("endpoint"), schemeID=get("endpointScheme")),
        _value("SpecifiedTaxRegistration/ID", get("vatId"), schemeID="VA"),
        _value("SpecifiedTaxRegistration/ID", get("taxNumber"), schemeID="FC"),
    )


def _category(name: str, item: Row) -> Any:
    category, rate = _value("CategoryCode", item["taxCategory"]), _value("RateApplicablePercent", item["taxRate"])
    return _group(name, _value("TypeCode", "VAT"), category, rate)


def _adjustments(owner: Row) -> Iterator[Any]:
    for group, indicator in (("allowances", "false"), ("charges", "true")):
        for item in owner[group]:
            yield _group(
                "SpecifiedTradeAllowanceCharge",
                _value("ChargeIndicator/udt:Indicator", indicator),
                _amount("ActualAmount", item["amount"]),
                _value("ReasonCode", item["reasonCode"]),
                _value("Reason", item["reason"]),
                _category("CategoryTradeTax", item) if "taxCategory" in item else None,
            )


def _line(line: Row) -> Any:
    return _group(
        "IncludedSupplyChainTradeLineItem",
        _group(
            "AssociatedDocumentLineDocument", _value("LineID", line["id"]), _value("IncludedNote/Content", line["note"])
        ),
        _group(
            "SpecifiedTradeProduct",
            _value("SellerAssignedID", line["sellerItem"]),
            _value("BuyerAssignedID", line["buyerItem"]),
            _value("Name", line["name"]),
            _value("Description", line["description"]),
        ),
        _group(
            "SpecifiedLineTradeAgreement",
            _value("BuyerOrderReferencedDocument/LineID", line["orderLine"]),
            _group(
                "NetPriceProductTradePrice",
                _value("ChargeAmount", line["price"]),
                _value("BasisQuantity", line["priceQuantity"], unitCode=line["unit"]),
            ),
        ),
        _value("SpecifiedLineTradeDelivery/BilledQuantity", line["quantity"], unitCode=line["unit"]),
        _group(
            "SpecifiedLineTradeSettlement",
            _category("ApplicableTradeTax", line),
            *_adjustments(line),
            _amount("SpecifiedTradeSettlementLineMonetarySummation/LineTotalAmount", line["net"]),
        ),
    )


def _payment(payment: Row) -> Any:
    account = payment["account"]
    iban = account if is_iban(account or "") else None
    return _group(
        "SpecifiedTradeSettlementPaymentMeans",
        _value("TypeCode", payment["code"]),
        _value("PayerPartyDebtorFinancialAccount/IBANID", payment["debitedAccount"]),
        _group(
            "PayeePartyCreditorFinancialAccount",
            _value("IBANID", iban),
            _value("AccountName", payment["accountName"]),
            _value("ProprietaryID", None if iban else account),
        ),
        _value("PayeeSpecifiedCreditorFinancialInstitution/BICID", payment["bic"]),
    )


def _tax(entry: Row) -> Any:
    return _group(
        "ApplicableTradeTax",
        _amount("CalculatedAmount", entry["tax"]),
        _value("TypeCode", "VAT"),
        _value("ExemptionReason", entry["exemptionReason"]),
        _amount("BasisAmount", entry["net"]),
        _value("CategoryCode", entry["category"]),
        _value("ExemptionReasonCode", entry["exemptionCode"]),
        _value("RateApplicablePercent", entry["rate"]),
    )


def _settlement(invoice: Row) -> Any:
    totals, terms = invoice["totals"], invoice["paymentTerms"]
    return _group(
        "ApplicableHeaderTradeSettlement",
        _value("CreditorReferenceID", invoice["creditorId"]),
        _value("PaymentReference", invoice["paymentReference"]),
        _value("TaxCurrencyCode", invoice["taxCurrency"]),
        _value("InvoiceCurrencyCode", invoice["currency"]),
        _party("PayeeTradeParty", invoice["payee"]),
        *map(_payment, invoice["payments"]),
        *map(_tax, invoice["taxes"]),
        _group(
            "BillingSpecifiedPeriod",
            _date("StartDateTime", invoice["periodStart"]),
            _date("EndDateTime", invoice["periodEnd"]),
        ),
        *_adjustments(invoice),
        _group(
            "SpecifiedTradePaymentTerms",
            # XRechnung wants a line break after a cash discount.
            _value("Description", terms + "\n" if terms and terms.endswith("#") else terms),
            _date("DueDateDateTime", invoice["dueDate"]),
            _value("DirectDebitMandateID", invoice["mandate"]),
        ),
        _group(
            "SpecifiedTradeSettlementHeaderMonetarySummation",
            _amount("LineTotalAmount", totals["lines"]),
            _amount("ChargeTotalAmount", totals["charges"]),
            _amount("AllowanceTotalAmount", totals["allowances"]),
            _amount("TaxBasisTotalAmount", totals["net"]),
            _amount("TaxTotalAmount", totals["tax"], currencyID=invoice["currency"]),
            _amount("TaxTotalAmount", totals["taxInTaxCurrency"], currencyID=invoice["taxCurrency"]),
            _amount("RoundingAmount", totals["rounding"] or None),
            _amount("GrandTotalAmount", totals["gross"]),
            _amount("TotalPrepaidAmount", totals["prepaid"] or None),
            _amount("DuePayableAmount", totals["due"]),
        ),
        *(
            _group(
                "InvoiceReferencedDocument",
                _value("IssuerAssignedID", each["number"]),
                _date("FormattedIssueDateTime", each["date"], "qdt"),
            )
            for each in invoice["precedingInvoices"]
        ),
    )


def cii(invoice: Row, *, is_xrechnung: bool) -> bytes:
    context = _group(
        "rsm:ExchangedDocumentContext",
        _value("BusinessProcessSpecifiedDocumentContextParameter/ID", _PROCESS if is_xrechnung else None),
        _value("GuidelineSpecifiedDocumentContextParameter/ID", _XRECHNUNG if is_xrechnung else _STANDARD),
    )
    document = _group(
        "rsm:ExchangedDocument",
        _value("ID", invoice["number"]),
        _value("TypeCode", invoice["typeCode"]),
        _date("IssueDateTime", invoice["date"]),
        *(_value("IncludedNote/Content", note) for note in invoice["notes"]),
    )
    agreement = _group(
        "ApplicableHeaderTradeAgreement",
        _value("BuyerReference", invoice["buyerReference"]),
        _party("SellerTradeParty", invoice["seller"]),
        _party("BuyerTradeParty", invoice["buyer"]),
        _party("SellerTaxRepresentativeTradeParty", invoice["taxRepresentative"]),
        _value("BuyerOrderReferencedDocument/IssuerAssignedID", invoice["orderNumber"]),
        _value("ContractReferencedDocument/IssuerAssignedID", invoice["contractNumber"]),
    )
    # The schema requires this element, even if it is empty.
    delivery = _element("ApplicableHeaderTradeDelivery")
    day = _date("ActualDeliverySupplyChainEvent/OccurrenceDateTime", invoice["deliveryDate"])
    delivery.extend(each for each in (_party("ShipToTradeParty", invoice["deliverTo"]), day) if each is not None)
    lines = map(_line, invoice["lines"])
    root = etree.Element(CII_ROOT, nsmap=CII_NAMESPACES)
    root.extend([context, document])
    root.append(_group("rsm:SupplyChainTradeTransaction", *lines, agreement, delivery, _settlement(invoice)))
    return bytes(etree.tostring(root, encoding="UTF-8", xml_declaration=True, pretty_print=True))
