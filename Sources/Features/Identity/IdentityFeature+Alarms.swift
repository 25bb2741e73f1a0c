package import Alarms

extension IdentityFeature: RaisesAlarms {
    package var alarms: [AlarmKind] { [.directoryFailing] }
}

extension AlarmKind {
    static let directoryFailing = AlarmKind(
        "directory-failing",
        raiseDelay: 5_000,
        nextStep: "Start the directory server, or correct the 'ldap-' settings. Local users can log in."
    )
}
