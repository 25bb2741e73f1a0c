package import Alarms

extension ClusterAdminFeature: RaisesAlarms {
    package var alarms: [AlarmKind] { [.groupsAdded] }
}

extension AlarmKind {
    static let groupsAdded = AlarmKind(
        "groups-added",
        nextStep: "Nothing. 'thalweg cluster plan' shows how the work moves to the other nodes."
    )
}
