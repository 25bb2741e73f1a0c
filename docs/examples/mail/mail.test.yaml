jobs:
  thalweg:mail: {result: {rejected: []}}

tests:
  - name: an order is confirmed
    process: mailed-order
    start:
      trigger:
        from: ada@example.com
        subject: Order
        isAutomatic: false
        attachments: [{name: ORDER.CSV, path: order.csv}]
    expect:
      sent:
        thalweg:mail: {with.to: ada@example.com, with.text: Thank you. We have received your order of 2 articles.}

  - name: a person reads any other mail
    process: mailed-order
    start: {trigger: {from: ada@example.com, subject: Hello, isAutomatic: false, attachments: []}}
    expect: {waitingAt: [review]}

  - name: the report is attached
    process: status-report
    start: {recipients: [sales@example.com]}
    jobs:
      figures: {result: {value: {date: "2027-01-04", title: Status, summary: All is well.}}}
      report: {result: {path: "object://reports/status-2027-01-04.pdf"}}
    expect:
      sent:
        report: {with.saveTo: "object://reports/status-2027-01-04.pdf"}
        sent: {with.attachments: ["object://reports/status-2027-01-04.pdf"]}
