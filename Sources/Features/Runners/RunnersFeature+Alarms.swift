package import Alarms

extension RunnersFeature: RaisesAlarms {
    package var alarms: [AlarmKind] { [.runnerOutdated, .homeMoved, .keyExpiry] }
}

extension AlarmKind {
    static let runnerOutdated = AlarmKind(
        "runner-outdated",
        raiseDelay: 2_000,
        parts: ["runners"],
        namesTenant: true,
        excuse: .chore,
        nextStep: "Install the new package on its machine, and restart the runner."
    )
    static let keyExpiry = AlarmKind(
        "key-expiry",
        source: "connection-?",
        namesTenant: true,
        nextStep: "Renew the key, or get your partner's new one, and save it with 'thalweg connections set'."
    )
    static let homeMoved = AlarmKind(
        "home-moved",
        raiseDelay: 2_000,
        parts: ["runners"],
        nextStep: "Copy the files that runs need, then run 'thalweg runners set-home RUNNER --folder FOLDER'."
    )
}
