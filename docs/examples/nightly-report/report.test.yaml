process: nightly-report
start: {recipients: [sales@example.com]}
jobs:
  sales: {result: {rows: [{region: North, total: 120}]}}
  report: {result: {path: "object://reports/sales.pdf"}}
  thalweg:mail: [{fail: "NETWORK: The mail server is down"}, {}]
expect:
  sent:
    report: {with.data.rows: [{region: North, total: 120}]}
    thalweg:mail: {with.to: [sales@example.com], with.attachments: ["object://reports/sales.pdf"]}
