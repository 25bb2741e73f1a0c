process: customers
jobs: {thalweg:alarm: {}}

tests:
  - name: a clean run clears the alarm
    jobs:
      copied: {result: {inserted: 1, updated: 2, quarantined: 0}}
    expect:
      variables: {outputs: {inserted: 1, updated: 2}}
      sent: {thalweg:alarm: {with.action: clear}}

  - name: a quarantined row raises it
    jobs:
      copied: {result: {inserted: 0, updated: 0, quarantined: 1, quarantine: [{error: The name is missing}]}}
    expect:
      sent: {thalweg:alarm: {with.summary: "Not in the shop: The name is missing"}}
