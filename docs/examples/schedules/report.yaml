# At half past seven on working days in Bavaria. It needs calendars.yaml, and the process of ../one-task.bpmn.
schedules:
  report:
    processDefinitionId: one-task
    cron: "30 7 * * *"
    timeZone: Europe/Berlin
    calendar: de-by
    variables:
      recipients: [sales@example.com]
