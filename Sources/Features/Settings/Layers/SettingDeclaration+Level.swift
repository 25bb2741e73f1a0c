extension SettingDeclaration {
    /// The settings of the previous release. Update the list when the floor is raised.
    private static let released = Set(
        """
        alarms allow-drill-faults auth auth-strict backup-dir backup-every backup-log-every backup-rate \
        backup-retention backup-verify-every console-colour console-name history-megabytes history-retention \
        instance-budget instance-burst instance-rate job-log-megabytes lake lake-every lake-exclude-variable \
        lake-keep-replaced lake-mask-variable lake-retention ldap-bind-dn ldap-bind-password-file ldap-ca-file \
        ldap-group-base ldap-insecure ldap-name-attribute ldap-url ldap-user-base ldap-user-filter multi-tenancy \
        object-grace object-store-keep oidc-audience oidc-ca-file oidc-client-id oidc-client-id-claim \
        oidc-client-secret-file oidc-groups-claim oidc-issuer oidc-keys oidc-scopes oidc-username-claim user-rate-limit
        """.split(separator: " ").map(String.init)
    )

    /// Whether the previous release would not start with it, so that it needs the next feature level. Declaring a new
    /// setting is enough for that.
    package var isAdded: Bool { !Self.released.contains(name) }
}
