package import ClusterAdminFeature
import CommandLineClient
import Databases
import JSON

extension UpgradeTopic {
    /// The connections to database servers.
    package static var connections: UpgradeTopic {
        UpgradeTopic(
            "connection",
            query: #"SELECT tenantId, name, '{"type":"' || type || '","settings":' || settings || '}' FROM connection"#,
            search: SearchRequest(
                collection: "/connections",
                subject: "connections",
                sortField: "connectionKey",
                root: APIRequest.ownRoot
            ),
            nameField: "name",
            findings: { _, content in
                guard let item = try? JSONParser.parse(content), Database.serverTypes.contains(item.text("type")),
                    let settings = item.member("settings")
                else { return [] }
                var changes = settings.member(ZoneSetting.key) == nil ? [keepsUTC] : []
                if settings.member("sslmode") == nil, !ConnectionSecurity.isLoopback(settings.text("host")) {
                    changes.append(settings.member("dsn") == nil ? verifies : sourceVerifies)
                }
                return changes.map { ($0, "") }
            }
        )
    }

    private static let keepsUTC = DefaultChange(
        "connection-utc",
        "A new connection uses its server's time zone. These keep UTC, so that no column gets times of two zones.",
        remedy: "Set 'timeZone=UTC' wherever you create them anew. To change the zone, convert the stored times first."
    )

    private static let verifies = DefaultChange(
        "connection-tls",
        "A connection without 'sslmode' stops, unless its server has TLS and a certificate that the runner trusts.",
        remedy: "Try 'sslmode=verify-full' now, with 'ca' if needed. 'sslmode=prefer' goes on without the check."
    )

    private static let sourceVerifies = DefaultChange(
        "connection-dsn",
        "A connection with a 'dsn' for another machine stops, unless odbc.ini makes its driver verify the server.",
        remedy: "Turn that on in odbc.ini. Or set 'sslmode=prefer' after the upgrade, to leave TLS to the data source."
    )
}
