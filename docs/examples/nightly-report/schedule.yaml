schedules:
  nightly-report:
    processDefinitionId: nightly-report
    cron: "0 2 * * *"
    timeZone: UTC
    variables: {recipients: [sales@example.com]}
