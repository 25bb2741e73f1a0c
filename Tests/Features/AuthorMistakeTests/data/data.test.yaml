tests:
  - name: expressions in rows
    process: orders
    expect:
      state: COMPLETED
      variables:
        outputs:
          rows:
            - {order: 501, shipping: 0, label: "Acme, 01067", pieces: 5, stock: 10}
            - {order: 502, shipping: 4.9, label: "Bolt, 80331", pieces: 1, stock: 3400}
            - {order: 503, shipping: 0, label: "Cork, 20095", pieces: 4, stock: 0}

  - name: expressions of the bundle
    process: payments
    expect:
      state: COMPLETED
      variables: {outputs: {large: 200, purposes: [R-1 Rent, R-2 Paper, R-3 Power]}}
