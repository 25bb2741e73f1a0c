schedules:
  invoice-mail:
    processDefinitionId: invoice-mail
    mailbox: {connection: invoices, folder: INBOX, moveTo: Done}
