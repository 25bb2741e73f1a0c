process: onboarding
start: {customer: {name: Ada, address: {city: Berlin}}}
tasks:
  Review: {variables: {customer: {name: Ada, tier: gold, address: {city: Berlin, postalCode: "10115"}}}}
expect:
  variables: {customer.tier: gold}
