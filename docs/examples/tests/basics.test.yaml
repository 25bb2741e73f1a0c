jobs:
  work: {variables: {result: 42}}

tests:
  - {name: one task, process: one-task, expect: {variables: {result: 42}}}
  - {name: three in parallel, process: parallel, expect: {sent: {work: 3}}}
  - {name: a call returns its result, process: call, expect: {variables: {result: 42}}}

  - name: a timer waits for its delay
    process: timer
    start: {delay: P7D}
    steps:
      - advance: 6d23h
      - expect: {waitingAt: [Event_Delay]}
      - advance: 1h

  - name: a message is correlated by its key
    process: message
    start: {key: k}
    steps:
      - {message: message-arrived, correlationKey: k, variables: {text: hello}}
    expect: {variables: {text: hello}}

  - name: the second attempt succeeds
    process: subprocess-retry
    jobs: {work: [{error: TRY_AGAIN}, {}]}
    steps: [{advance: 1s}]
    expect: {path: [Event_Pause, EndEvent_Done], variables: {attempts: 1}}

  - name: the third failure is the last
    process: subprocess-retry
    jobs: {work: {error: TRY_AGAIN}}
    steps: [{advance: 1m}]
    expect: {path: [EndEvent_GivenUp], sent: {work: 3}}

  - name: a loan application ends in an offer
    process: loan-application
    steps: [{advance: 1h}]
    expect: {path: [CheckDocuments, Join, Offered]}

  - name: the menu is printed for the restaurant that the region has booked
    process: region
    start: {guests: 80}
    jobs:
      reserve: {variables: {restaurant: Linde}}
      invite: {}
      design-menu: {variables: {menu: fish}}
      print-menu: {}
    expect:
      sent: {print-menu: {menu: fish, restaurant: Linde}}

  - name: a ceremony is billed for its registered guests
    process: award-ceremony
    jobs:
      collect-information: {variables: {date: "2027-06-12", city: Berlin, guests: 80}}
      reserve-restaurant: {variables: {restaurant: Linde, pricePerGuest: 40}}
      advertise-ceremony: {}
      send-invitations: {}
      send-bill: {}
    tasks:
      Task_RegisterGuests: {variables: {registeredGuests: 77}}
    expect:
      sent: {reserve-restaurant: {seats: 80}, send-bill: {amount: 3080}}
