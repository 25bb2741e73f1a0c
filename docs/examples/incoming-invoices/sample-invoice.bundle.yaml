name: sample-invoice
description: Writes an XRechnung from the example's supplier. See README.md.
inputs:
  number: {type: string, default: R-2027/17}
  kind: {values: [invoice, credit-note], default: invoice}
  iban: {type: string, default: DE02 1203 0000 0000 2020 51}
steps:
  - id: xml
    einvoice.write:
      file: object://samples/invoice.xml
      profile: XRECHNUNG
      invoice:
        kind: =kind
        number: =number
        date: "2027-01-04"
        deliveryDate: "2027-01-04"
        dueDate: "2027-02-03"
        currency: EUR
        buyerReference: Purchasing
        seller:
          {name: Müller & Söhne GmbH, vatId: DE123456789, street: Teeweg 1, postcode: "20095", city: Hamburg, country: DE,
           contact: Ada Müller, phone: +49 40 123456, email: billing@mueller.example}
        buyer: {name: Example AG, street: Am Markt 2, postcode: "01067", city: Dresden, country: DE, email: invoices@example.com}
        payments: [{account: =iban}]
        lines:
          - {name: Tea, quantity: 2.5, unit: KGM, price: 40, taxRate: 7}
          - {name: Cups, quantity: 200, unit: H87, price: 95, priceQuantity: 100, taxRate: 19}
        charges: [{amount: 10, reason: Freight, taxRate: 19}]
outputs: {gross: =xml.invoice.totals.gross}
