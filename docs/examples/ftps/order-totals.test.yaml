process: order-totals
files:
  object://acme/in/order.csv: order.csv
start: {trigger: {name: in/order.csv, version: 1}}
expect:
  files:
    object://acme/out/order.csv: |
      article,total
      bolt,12.5
      nut,8
