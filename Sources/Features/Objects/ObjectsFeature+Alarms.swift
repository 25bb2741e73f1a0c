package import Alarms

extension ObjectsFeature: RaisesAlarms {
    package var alarms: [AlarmKind] { [.objectStore] }
}

extension AlarmKind {
    static let objectStore = AlarmKind(
        "object-store",
        raiseDelay: 5_000,
        parts: ["bucket", "objects-node-#"],
        nextStep: "Run 'thalweg objects store' on that node, and check the bucket and its credentials."
    )
}
