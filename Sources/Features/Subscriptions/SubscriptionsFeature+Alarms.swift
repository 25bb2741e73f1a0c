package import Alarms

extension SubscriptionsFeature: RaisesAlarms {
    package var alarms: [AlarmKind] { [.subscriptionLag, .subscriptionFailing] }
}

extension AlarmKind {
    static let subscriptionLag = AlarmKind(
        "subscription-lag",
        raiseDelay: 2_000,
        source: "subscription-?",
        namesTenant: true,
        nextStep: "Run 'thalweg subscriptions show', and start or repair the subscriber."
    )
    static let subscriptionFailing = AlarmKind(
        "subscription-failing",
        raiseDelay: 2_000,
        source: "subscription-?",
        namesTenant: true,
        nextStep: "Run 'thalweg subscriptions show', fix the cause, then replay the dead letters."
    )
}
