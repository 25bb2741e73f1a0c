package import BackupCore
package import FileStores

/// Where and how often a node takes backups.
package struct BackupSettings: Sendable {
    /// `s3://BUCKET/PREFIX`, or a folder. That must exist: a backup disk that is not mounted should not go unnoticed.
    package var directory: String
    /// Nil for backups on request only.
    package var interval: Duration?
    /// How often the log is archived between backups; nil for never.
    package var logInterval: Duration?
    /// How far back a restore must be able to go.
    package var retention: Duration
    package var bytesPerSecond: Int
    /// For a bucket; nil for those of the variables.
    package var credentials: StoreCredentials?
    package let keyFile = BackupKeyFile()
    /// Nil for never.
    package var verification: VerificationSettings?
    /// The arguments of `serve`, which each backup records without secrets.
    package var serveArguments: [String] = []
    package var optionRoles: @Sendable () -> OptionRoles = { OptionRoles() }

    package init(directory: String, retention: Duration, bytesPerSecond: Int) {
        self.directory = directory
        self.retention = retention
        self.bytesPerSecond = bytesPerSecond
    }

    /// The first encrypts new backups.
    package var keys: [BackupKey] { keyFile.keys }

    /// With a key that no option has named, so that a restored server does not go on without it.
    var recordedOptions: RecordedOptions {
        let isNamed = serveArguments.contains { $0.hasPrefix("--backup-key-file") }
        let arguments = serveArguments + (isNamed ? [] : keyFile.arguments)
        return RecordedOptions(ofThisProcess: arguments, roles: optionRoles())
    }

    /// Throws if the location is malformed, or lacks credentials. Does not touch it.
    package func check() throws { _ = try fileStore(at: directory, for: .backup, credentials: credentials) }
}
