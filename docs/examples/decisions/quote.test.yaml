tests:
  - {name: a large order of a gold customer, decision: discount, with: {customer: gold, total: 1000}, expect: {result: 15}}
  - {name: other customers, decision: discount, with: {customer: basic, total: 1000}, expect: {result: 0}}

  - name: an approved quote has the discounted price
    process: quote
    start: {customer: gold, amount: 200}
    tasks:
      check: {form: {approved: true}}
    expect: {variables: {outputs.price: 180}}
