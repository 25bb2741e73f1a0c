process: nightly-prices
start: {day: "2027-01-04"}
jobs:
  articles: {result: {body: [{sku: A-1}]}}
  rates: {result: {body: {USD: 1.1}}}
  compute-prices: {variables: {largestChange: 0.1, rows: [{sku: A-1, price: 11}]}}
  upload: {result: {body: {id: 7}}}
  activate: {result: {}}
  send-report: {}
  thalweg:http: {result: {}}

tests:
  - name: small changes are sent without a review
    expect:
      variables: {outputs.priceList: 7}
      skipped: [review]
      sent: {upload: {with.body: [{sku: A-1, price: 11}]}}

  - name: a list that cannot be activated is deleted again
    jobs:
      activate: {fail: "HTTP_409: The list is incomplete"}
    expect:
      incident: {message: HTTP_409}
      sent:
        activate: 1
        send-report: {error.code: HTTP_409}
