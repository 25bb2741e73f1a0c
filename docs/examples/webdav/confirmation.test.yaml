process: confirmation
files:
  object://orders/order.xml: order.xml
start: {trigger: {path: "object://orders/order.xml"}}
jobs: {thalweg:pdf: {}}
expect:
  sent:
    thalweg:pdf:
      - {with.saveTo: "object://confirmations/A-1001.pdf", with.data.customer: Müller & Söhne}
