name: the summary has a line for each outcome
process: bank-statement
start: {file: statement.xml, recipient: accounts@example.com}
jobs:
  unbalanced: {result: {rows: []}}
  content: {result: {hash: 9f86d081}}
  booked: {result: {read: 4, written: 3, skipped: 0, unmatched: 1}}
  totals:
    result:
      rows:
        - {outcome: no open invoice, currency: EUR, payments: 1, amount: 20}
        - {outcome: paid, currency: EUR, payments: 2, amount: 3031.5}
  numbered: {result: {read: 1, written: 1, skipped: 0}}
  gaps: {result: {rows: []}}
  thalweg:sql: {result: {count: 0}}
  thalweg:mail: {}
expect:
  sent:
    thalweg:mail:
      with.subject: "Bank statement: 3 credits"
      with.text: "no open invoice: 1, 20.00 EUR\npaid: 2, 3,031.50 EUR"
