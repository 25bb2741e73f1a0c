process: order-process
start: {orderId: A-1, total: 250}
jobs:
  check-stock: {variables: {inStock: true}}
  request-payment: {}
  ship-goods: {variables: {trackingNumber: T-1}}
  refund-payment: {}

tests:
  - name: a paid order is shipped
    steps:
      - {message: payment-received, variables: {paymentId: P-1}}
    expect:
      variables: {paymentId: P-1, trackingNumber: T-1}
      skipped: [Task_ApproveOrder]
      sent: {request-payment: {amount: 250}}

  - name: nothing is charged for what is not in stock
    jobs:
      check-stock: {variables: {inStock: false}}
    expect:
      path: [EndEvent_NotInStock]
      sent: {request-payment: 0}

  - name: an unpaid order is canceled at its deadline
    start: {paymentTimeout: P3D}
    jobs: {cancel-order: {}}
    steps:
      - advance: 2d
      - expect: {waitingAt: [Task_CollectPayment]}
      - advance: 1d
    expect: {path: [Task_CancelOrder, EndEvent_Cancelled]}

  - name: a large order is shipped after approval, despite two failures
    start: {total: 1500}
    tasks:
      Task_ApproveOrder: {variables: {approved: true}}
    jobs:
      ship-goods:
        - {fail: The carrier is down, times: 2}
        - {variables: {trackingNumber: T-2}}
    steps:
      - {message: payment-received, variables: {paymentId: P-1}}
    expect: {variables: {trackingNumber: T-2}}

  - name: a rejected order is refunded
    start: {total: 1500}
    steps:
      - {message: payment-received, variables: {paymentId: P-1}}
      - {task: Task_ApproveOrder, variables: {approved: false}}
    expect:
      sent: {refund-payment: {amount: 1500}, ship-goods: 0}

  - name: goods that have run out are refunded
    jobs:
      ship-goods: {error: OUT_OF_STOCK}
    steps:
      - {message: payment-received, variables: {paymentId: P-1}}
    expect: {path: [Task_ShipGoods, Task_RefundPayment]}
