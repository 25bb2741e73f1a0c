"""The fields of an invoice, and where each one is in CII and in UBL."""

from __future__ import annotations

from dataclasses import dataclass

_UNCEFACT, _UBL = "urn:un:unece:uncefact:data:standard:", "urn:oasis:names:specification:ubl:schema:xsd:"
CII_NAMESPACES = {
    "rsm": _UNCEFACT + "CrossIndustryInvoice:100",
    "ram": _UNCEFACT + "ReusableAggregateBusinessInformationEntity:100",
    "udt": _UNCEFACT + "UnqualifiedDataType:100",
    "qdt": _UNCEFACT + "QualifiedDataType:100",
}
UBL_NAMESPACES = {"a": _UBL + "CommonAggregateComponents-2", "b": _UBL + "CommonBasicComponents-2"}
CII_ROOT = f"{{{CII_NAMESPACES['rsm']}}}CrossIndustryInvoice"
UBL_INVOICE, UBL_CREDIT_NOTE = f"{{{_UBL}Invoice-2}}Invoice", f"{{{_UBL}CreditNote-2}}CreditNote"


@dataclass(frozen=True)
class Field:
    """The paths are XPath. In those of CII, a name without a prefix has `ram`."""

    cii: str
    ubl: str
    type: str | Shape = "text"
    """`text`, `lines` (texts that are joined), `date`, `number`, `amount`, or the members of an object."""
    is_list: bool = False


Shape = dict[str, Field]

_AGREEMENT = "rsm:SupplyChainTradeTransaction/ApplicableHeaderTradeAgreement/"
_DELIVERY = "rsm:SupplyChainTradeTransaction/ApplicableHeaderTradeDelivery/"
_SETTLEMENT = "rsm:SupplyChainTradeTransaction/ApplicableHeaderTradeSettlement/"
_TERMS = _SETTLEMENT + "SpecifiedTradePaymentTerms/"
_LINE = "SpecifiedLineTradeSettlement/"
_PRICE = "SpecifiedLineTradeAgreement/NetPriceProductTradePrice/"
_DAY = "/udt:DateTimeString"
_IS_VAT = "a:TaxScheme/b:ID[translate(normalize-space(), 'vat', 'VAT') = 'VAT']"
_CII_CATEGORY = "CategoryCode[normalize-space(../TypeCode) = 'VAT']"
_UBL_CATEGORY = f"b:ID[../{_IS_VAT}]"
_PARTY_ID = "(a:PartyIdentification/b:ID[not(@schemeID = 'SEPA')])[1]"
_UBL_QUANTITY = "(b:InvoicedQuantity | b:CreditedQuantity)"


def _address(ubl: str) -> Shape:
    return {
        "street": Field("PostalTradeAddress/LineOne", f"{ubl}/b:StreetName"),
        "street2": Field("PostalTradeAddress/LineTwo", f"{ubl}/b:AdditionalStreetName"),
        "postcode": Field("PostalTradeAddress/PostcodeCode", f"{ubl}/b:PostalZone"),
        "city": Field("PostalTradeAddress/CityName", f"{ubl}/b:CityName"),
        "country": Field("PostalTradeAddress/CountryID", f"{ubl}/a:Country/b:IdentificationCode"),
    }


def _adjustments(cii: str, members: Shape) -> Shape:
    def having(word: str, digit: str, more: str = "") -> Field:
        test = f"[normalize-space() = '{word}' or normalize-space() = '{digit}']"
        path = f"{cii}SpecifiedTradeAllowanceCharge[ChargeIndicator/udt:Indicator{test}]{more}"
        return Field(path, f"a:AllowanceCharge[b:ChargeIndicator{test}]", members, is_list=True)

    # The profile EXTENDED has an element of its own for freight.
    freight = f" | {cii}SpecifiedLogisticsServiceCharge"
    return {"allowances": having("false", "0"), "charges": having("true", "1", freight)}


_NAME = {"name": Field("Name", "a:PartyName/b:Name")}
_VAT_ID = {
    "vatId": Field("SpecifiedTaxRegistration/ID[@schemeID = 'VA']", f"a:PartyTaxScheme[{_IS_VAT}]/b:CompanyID"),
}
_BUYER = {
    "name": Field("Name", "a:PartyLegalEntity/b:RegistrationName"),
    "id": Field("(ID | GlobalID)[1]", _PARTY_ID),
    "idScheme": Field("(ID | GlobalID)[1]/@schemeID", _PARTY_ID + "/@schemeID"),
    "registration": Field("SpecifiedLegalOrganization/ID", "a:PartyLegalEntity/b:CompanyID"),
    **_VAT_ID,
    **_address("a:PostalAddress"),
    "contact": Field(
        "(DefinedTradeContact[1]/PersonName | DefinedTradeContact[1]/DepartmentName)[1]", "a:Contact/b:Name"
    ),
    "phone": Field("DefinedTradeContact[1]/TelephoneUniversalCommunication/CompleteNumber", "a:Contact/b:Telephone"),
    "email": Field("DefinedTradeContact[1]/EmailURIUniversalCommunication/URIID", "a:Contact/b:ElectronicMail"),
    "endpoint": Field("URIUniversalCommunication/URIID", "b:EndpointID"),
    "endpointScheme": Field("URIUniversalCommunication/URIID/@schemeID", "b:EndpointID/@schemeID"),
}
_SELLER = _BUYER | {
    "taxNumber": Field(
        "SpecifiedTaxRegistration/ID[@schemeID = 'FC']", f"a:PartyTaxScheme[not({_IS_VAT})]/b:CompanyID"
    ),
    "legalInformation": Field("Description", "a:PartyLegalEntity/b:CompanyLegalForm"),
}
_DELIVER_TO = {"name": Field("Name", "a:DeliveryParty/a:PartyName/b:Name"), **_address("a:DeliveryLocation/a:Address")}
_LINE_ADJUSTMENT = {
    "amount": Field("ActualAmount | AppliedAmount", "b:Amount", "amount"),
    "reason": Field("Reason | Description", "b:AllowanceChargeReason"),
    "reasonCode": Field("ReasonCode", "b:AllowanceChargeReasonCode"),
}
_ADJUSTMENT = _LINE_ADJUSTMENT | {
    "taxCategory": Field(f"(CategoryTradeTax | AppliedTradeTax)/{_CII_CATEGORY}", f"a:TaxCategory/{_UBL_CATEGORY}"),
    "taxRate": Field("(CategoryTradeTax | AppliedTradeTax)/RateApplicablePercent", "a:TaxCategory/b:Percent", "number"),
}
_LINE_FIELDS = {
    "id": Field("AssociatedDocumentLineDocument/LineID", "b:ID"),
    "name": Field("SpecifiedTradeProduct/Name", "a:Item/b:Name"),
    "description": Field("SpecifiedTradeProduct/Description", "a:Item/b:Description", "lines"),
    "note": Field("AssociatedDocumentLineDocument/IncludedNote/Content", "b:Note", "lines"),
    "sellerItem": Field("SpecifiedTradeProduct/SellerAssignedID", "a:Item/a:SellersItemIdentification/b:ID"),
    "buyerItem": Field("SpecifiedTradeProduct/BuyerAssignedID", "a:Item/a:BuyersItemIdentification/b:ID"),
    "orderLine": Field(
        "SpecifiedLineTradeAgreement/BuyerOrderReferencedDocument/LineID", "a:OrderLineReference/b:LineID"
    ),
    "quantity": Field("SpecifiedLineTradeDelivery/BilledQuantity", _UBL_QUANTITY, "number"),
    "unit": Field("SpecifiedLineTradeDelivery/BilledQuantity/@unitCode", _UBL_QUANTITY + "/@unitCode"),
    "price": Field(_PRICE + "ChargeAmount", "a:Price/b:PriceAmount", "number"),
    "priceQuantity": Field(_PRICE + "BasisQuantity", "a:Price/b:BaseQuantity", "number"),
    **_adjustments(_LINE, _LINE_ADJUSTMENT),
    "taxCategory": Field(
        f"{_LINE}ApplicableTradeTax/{_CII_CATEGORY}", f"a:Item/a:ClassifiedTaxCategory/{_UBL_CATEGORY}"
    ),
    "taxRate": Field(
        _LINE + "ApplicableTradeTax/RateApplicablePercent", "a:Item/a:ClassifiedTaxCategory/b:Percent", "number"
    ),
    "net": Field(
        _LINE + "SpecifiedTradeSettlementLineMonetarySummation/LineTotalAmount", "b:LineExtensionAmount", "amount"
    ),
}
_TAX = {
    "category": Field(_CII_CATEGORY, f"a:TaxCategory/{_UBL_CATEGORY}"),
    "rate": Field("RateApplicablePercent", "a:TaxCategory/b:Percent", "number"),
    "net": Field("BasisAmount", "b:TaxableAmount", "amount"),
    "tax": Field("CalculatedAmount", "b:TaxAmount", "amount"),
    "exemptionReason": Field("ExemptionReason", "a:TaxCategory/b:TaxExemptionReason", "lines"),
    "exemptionCode": Field("ExemptionReasonCode", "a:TaxCategory/b:TaxExemptionReasonCode"),
}
_TOTALS = {
    "lines": Field("LineTotalAmount", "b:LineExtensionAmount", "amount"),
    "allowances": Field("AllowanceTotalAmount", "b:AllowanceTotalAmount", "amount"),
    "charges": Field("ChargeTotalAmount", "b:ChargeTotalAmount", "amount"),
    "net": Field("TaxBasisTotalAmount", "b:TaxExclusiveAmount", "amount"),
    "tax": Field(
        "TaxTotalAmount[not(@currencyID) or @currencyID = normalize-space(../../InvoiceCurrencyCode)]",
        "../a:TaxTotal/b:TaxAmount[@currencyID = normalize-space(/*/b:DocumentCurrencyCode)]",
        "amount",
    ),
    "gross": Field("GrandTotalAmount", "b:TaxInclusiveAmount", "amount"),
    "prepaid": Field("TotalPrepaidAmount", "b:PrepaidAmount", "amount"),
    "rounding": Field("RoundingAmount", "b:PayableRoundingAmount", "amount"),
    "due": Field("DuePayableAmount", "b:PayableAmount", "amount"),
    "taxInTaxCurrency": Field(
        "TaxTotalAmount[@currencyID = normalize-space(../../TaxCurrencyCode)]",
        "../a:TaxTotal/b:TaxAmount[@currencyID = normalize-space(/*/b:TaxCurrencyCode)]",
        "amount",
    ),
}
_ACCOUNT = "PayeePartyCreditorFinancialAccount/"
_PAYMENT = {
    "code": Field("TypeCode", "b:PaymentMeansCode"),
    "account": Field(
        f"({_ACCOUNT}IBANID | {_ACCOUNT}ProprietaryID)[normalize-space()][1]", "a:PayeeFinancialAccount/b:ID"
    ),
    "accountName": Field(_ACCOUNT + "AccountName", "a:PayeeFinancialAccount/b:Name"),
    "bic": Field(
        "PayeeSpecifiedCreditorFinancialInstitution/BICID", "a:PayeeFinancialAccount/a:FinancialInstitutionBranch/b:ID"
    ),
    "debitedAccount": Field("PayerPartyDebtorFinancialAccount/IBANID", "a:PaymentMandate/a:PayerFinancialAccount/b:ID"),
}
_PRECEDING = {
    "number": Field("IssuerAssignedID", "b:ID"),
    "date": Field("FormattedIssueDateTime/qdt:DateTimeString", "b:IssueDate", "date"),
}
_ATTACHMENT = {
    "id": Field("IssuerAssignedID", "b:ID"),
    "description": Field("Name", "b:DocumentDescription", "lines"),
    "url": Field("URIID", "a:Attachment/a:ExternalReference/b:URI"),
    "name": Field("AttachmentBinaryObject/@filename", "a:Attachment/b:EmbeddedDocumentBinaryObject/@filename"),
    "content": Field("AttachmentBinaryObject", "a:Attachment/b:EmbeddedDocumentBinaryObject"),
}

INVOICE: Shape = {
    "specification": Field(
        "rsm:ExchangedDocumentContext/GuidelineSpecifiedDocumentContextParameter/ID", "b:CustomizationID"
    ),
    "typeCode": Field("rsm:ExchangedDocument/TypeCode", "b:InvoiceTypeCode | b:CreditNoteTypeCode"),
    "number": Field("rsm:ExchangedDocument/ID", "b:ID"),
    "date": Field("rsm:ExchangedDocument/IssueDateTime" + _DAY, "b:IssueDate", "date"),
    "currency": Field(_SETTLEMENT + "InvoiceCurrencyCode", "b:DocumentCurrencyCode"),
    "taxCurrency": Field(_SETTLEMENT + "TaxCurrencyCode", "b:TaxCurrencyCode"),
    "notes": Field("rsm:ExchangedDocument/IncludedNote/Content", "b:Note", is_list=True),
    "buyerReference": Field(_AGREEMENT + "BuyerReference", "b:BuyerReference"),
    "orderNumber": Field(_AGREEMENT + "BuyerOrderReferencedDocument/IssuerAssignedID", "a:OrderReference/b:ID"),
    "contractNumber": Field(
        _AGREEMENT + "ContractReferencedDocument/IssuerAssignedID", "a:ContractDocumentReference/b:ID"
    ),
    "precedingInvoices": Field(
        _SETTLEMENT + "InvoiceReferencedDocument", "a:BillingReference/a:InvoiceDocumentReference", _PRECEDING, True
    ),
    "seller": Field(_AGREEMENT + "SellerTradeParty", "a:AccountingSupplierParty/a:Party", _SELLER),
    "buyer": Field(_AGREEMENT + "BuyerTradeParty", "a:AccountingCustomerParty/a:Party", _BUYER),
    "payee": Field(_SETTLEMENT + "PayeeTradeParty", "a:PayeeParty", _NAME),
    "taxRepresentative": Field(
        _AGREEMENT + "SellerTaxRepresentativeTradeParty",
        "a:TaxRepresentativeParty",
        _NAME | _VAT_ID | _address("a:PostalAddress"),
    ),
    "deliverTo": Field(_DELIVERY + "ShipToTradeParty", "a:Delivery", _DELIVER_TO),
    "deliveryDate": Field(
        _DELIVERY + "ActualDeliverySupplyChainEvent/OccurrenceDateTime" + _DAY,
        "a:Delivery/b:ActualDeliveryDate",
        "date",
    ),
    "periodStart": Field(
        _SETTLEMENT + "BillingSpecifiedPeriod/StartDateTime" + _DAY, "a:InvoicePeriod/b:StartDate", "date"
    ),
    "periodEnd": Field(_SETTLEMENT + "BillingSpecifiedPeriod/EndDateTime" + _DAY, "a:InvoicePeriod/b:EndDate", "date"),
    # The profile EXTENDED can have several terms of payment.
    "dueDate": Field(f"({_TERMS}DueDateDateTime{_DAY})[1]", "(b:DueDate | a:PaymentMeans/b:PaymentDueDate)[1]", "date"),
    "paymentTerms": Field(_TERMS + "Description", "a:PaymentTerms/b:Note", "lines"),
    "paymentReference": Field(f"({_SETTLEMENT}PaymentReference)[1]", "(a:PaymentMeans/b:PaymentID)[1]"),
    "payments": Field(_SETTLEMENT + "SpecifiedTradeSettlementPaymentMeans", "a:PaymentMeans", _PAYMENT, True),
    "mandate": Field(_TERMS + "DirectDebitMandateID", "a:PaymentMeans/a:PaymentMandate/b:ID"),
    "creditorId": Field(
        _SETTLEMENT + "CreditorReferenceID",
        "(a:AccountingSupplierParty/a:Party | a:PayeeParty)/a:PartyIdentification/b:ID[@schemeID = 'SEPA']",
    ),
    # In the profile EXTENDED, the lines of groups and of information do not count.
    "lines": Field(
        "rsm:SupplyChainTradeTransaction/IncludedSupplyChainTradeLineItem"
        "[not(AssociatedDocumentLineDocument/LineStatusReasonCode[. = 'GROUP' or . = 'INFORMATION'])]",
        "a:InvoiceLine | a:CreditNoteLine",
        _LINE_FIELDS,
        True,
    ),
    **_adjustments(_SETTLEMENT, _ADJUSTMENT),
    "taxes": Field(
        _SETTLEMENT + "ApplicableTradeTax",
        "a:TaxTotal[not(b:TaxAmount/@currencyID != normalize-space(/*/b:DocumentCurrencyCode))]/a:TaxSubtotal",
        _TAX,
        True,
    ),
    "totals": Field(_SETTLEMENT + "SpecifiedTradeSettlementHeaderMonetarySummation", "a:LegalMonetaryTotal", _TOTALS),
    "attachments": Field(
        _AGREEMENT + "AdditionalReferencedDocument[TypeCode = '916' or AttachmentBinaryObject]",
        "a:AdditionalDocumentReference[a:Attachment]",
        _ATTACHMENT,
        True,
    ),
}
