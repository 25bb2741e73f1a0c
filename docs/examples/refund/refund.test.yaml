process: refund
start: {orderId: 7}
tasks:
  Approve: {form: {reason: Damaged}}
jobs: {pay-refund: {}}

tests:
  - name: a small refund is free
    jobs:
      LookUp: {variables: {total: 99}}
    expect:
      sent: {pay-refund: {total: 99, fee: 0, reason: Damaged}}

  - name: a large one has a fee
    jobs:
      LookUp: {variables: {total: 100}}
    expect:
      sent: {pay-refund: {fee: 5}}
