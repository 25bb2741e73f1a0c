process: award_ceremony
start: {guests: 80, budget: 5000, SelectedServices: [audio, technician]}
jobs:
  collect: {variables: {date: "2027-06-12", city: Berlin}}
  reserve_restaurant: {variables: {room: Palais, amount: 4160}}
  invite: {variables: {invited: 80}}
  register: {variables: {registered: 77}}
  bill: {variables: {invoice: 4160 EUR}}
  ceremony: {}                  # all other providers

tests:
  - name: the provider with the highest priority is booked
    expect:
      variables: {restaurant: Palais, price: 4160}
      sent: {reserve_restaurant: {persons: 80}, advertise: 2, extras: 2}

  - name: the reservation is canceled if nobody can invite the guests
    jobs:
      invite: {fail: We cannot print that many cards}
    expect:
      path: [not_booked]
      sent: {cancel_restaurant: {restaurant: Palais}, bill: 0}
