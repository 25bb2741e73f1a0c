package import Alarms

extension LakeFeature: RaisesAlarms {
    package var alarms: [AlarmKind] { [.lakeStalled] }
}

extension AlarmKind {
    package static let lakeStalled = AlarmKind(
        "lake-stalled",
        raiseDelay: 5_000,
        parts: ["lake"],
        nextStep: "Run 'thalweg lake status', and repair the lake's storage before events expire."
    )
}
