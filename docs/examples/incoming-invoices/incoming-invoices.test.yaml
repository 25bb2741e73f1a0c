jobs:
  supplier: {result: {value: {account: 70001, expenseAccount: 4900, ibans: [DE02120300000000202051]}}}
  claim: {result: {objectKey: "7"}}
  batch: {result: {path: "object://datev/EXTF_70001_7.csv"}}

tests:
  - name: an approved credit note is booked with the opposite sign
    process: book-invoice
    start:
      original: object://mail/1/invoice.xml
      invoice:
        kind: credit-note
        number: G 17
        date: "2027-01-04"
        dueDate: null
        currency: EUR
        seller: {name: Müller & Söhne GmbH, vatId: DE123456789, taxNumber: null}
        payments: [{account: DE02120300000000202051}]
        taxes: [{category: S, rate: 19, net: 100, tax: 19}]
        totals: {gross: 119, prepaid: 0, rounding: 0}
    tasks:
      check: {variables: {approved: true}}
    expect:
      sent:
        batch: {with.from.rows.1.amount: -119, with.from.rows.1.taxKey: 9, with.from.rows.1.document: G-17}

  - name: a new bank account goes to bookkeeping
    process: invoice-mail
    start:
      trigger: {from: ada@example.com, subject: Invoice, attachments: [{name: R.XML, path: r.xml}]}
    jobs:
      invoice: {result: {seller: {name: Other, vatId: DE123456789, taxNumber: null}, payments: [{account: DE89370400440532013000}]}}
    expect: {waitingAt: [stopped]}
