/// About alarms themselves, and those that users raise.
extension AlarmKind {
    static let ofChannels: [AlarmKind] = [.channelFailing, .channelsDiffer, .alarmStorm, .process, .test]

    static let channelFailing = AlarmKind(
        "channel-failing",
        raiseDelay: 60_000,
        source: "channel-?",
        nextStep: "Fix the receiver, then try it with 'thalweg alarms test'."
    )
    static let channelsDiffer = AlarmKind(
        "channels-differ",
        raiseDelay: 300_000,
        excuse: .chore,
        nextStep: "Give every node the same --alarms file and reload them."
    )
    static let alarmStorm = AlarmKind("alarm-storm", nextStep: "Run 'thalweg alarms' and look for the common cause.")
    /// Raised by a job, not by what nodes measure.
    package static let process = AlarmKind(
        "process",
        source: "?",
        namesTenant: true,
        staysUntilAcknowledged: true,
        runs: .named,
        nextStep: "Do what the summary says, then acknowledge the alarm, which clears it."
    )
    package static let test = AlarmKind("test", nextStep: "Nothing: the channel works.")
}
