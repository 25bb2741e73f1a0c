name: reminders
