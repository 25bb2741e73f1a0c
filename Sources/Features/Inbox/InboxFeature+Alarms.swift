package import Alarms

extension InboxFeature: RaisesAlarms {
    package var alarms: [AlarmKind] { [.taskMail] }
}

extension AlarmKind {
    static let taskMail = AlarmKind(
        "task-mail",
        raiseDelay: 2_000,
        parts: ["task-mail"],
        namesTenant: true,
        nextStep: "Correct the bundle 'thalweg-task-mail', and deploy it. The waiting mails are then sent."
    )
}
