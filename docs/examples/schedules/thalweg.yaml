name: schedules
resources: [../one-task.bpmn]
