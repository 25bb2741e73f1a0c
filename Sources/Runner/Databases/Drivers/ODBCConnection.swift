package import JSON
package import JobKit

/// A database server that is reached through unixODBC.
///
/// A connection cannot give a connection string. Its keywords could name a library to load, a file or another host.
/// It names a driver or a data source that the runner's operator has registered instead.
package enum ODBCConnection: ConnectionType, DatabaseType {
    package static let name = "odbc"
    package static let summary = """
        the settings driver (a name from odbcinst.ini), host, port, sslmode (prefer, require or verify-full) and ca, \
        or else dsn (a name from odbc.ini); database, user and timeZone; and the secret password.
        """

    /// The drivers whose keywords for the server's address are known, by a part of their library's name.
    private enum Family: String, CaseIterable {
        case mariaDB = "maodbc"
        case microsoft = "msodbcsql"
        case freeTDS = "tdsodbc"

        init?(library: String) {
            let file = library.split(separator: "/").last ?? ""
            guard let found = Self.allCases.first(where: { file.firstRange(of: $0.rawValue) != nil }) else {
                return nil
            }
            self = found
        }

        var port: Int { self == .mariaDB ? 3_306 : 1_433 }
    }

    package static func problem(settings: JSONObject, secrets: JSONObject) -> String? {
        let own = settings["dsn"] == nil ? ["driver", "host", "port", "sslmode", "ca"] : ["dsn"]
        let (known, modes) = (own + ["database", "user"], ["prefer", "require", "verify-full"])
        if let problem = serverProblem(settings, secrets, known: known, modes: modes) { return problem }
        guard settings["dsn"] != nil || settings["driver"] != nil && settings["host"] != nil else {
            return "An ODBC connection needs the settings 'driver' and 'host', or else 'dsn'"
        }
        for name in ["driver", "dsn", "database", "user"] {
            guard let text = settings[name]?.stringValue else { continue }
            let refused = name == "driver" || name == "dsn" ? ";{}=/" : ";{}="
            guard !text.isEmpty, !text.utf8.contains(where: refused.utf8.contains) else {
                return "The setting '\(name)' must be a name without any of the characters \(refused)"
            }
        }
        // unixODBC ends a value at the first brace, although it is doubled, and reads the rest as keywords.
        let rest = (secrets["password"]?.stringValue ?? "").utf8.drop { $0 != UInt8(ascii: "}") }
        return rest.contains(UInt8(ascii: "=")) ? "ODBC cannot pass a password with '=' after '}'. Change it" : nil
    }

    package static func test(_ context: JobContext) async throws -> (works: Bool, detail: String) {
        try await testByOpening(context)
    }

    static func open(_ connection: Connection, _ options: SessionOptions, _ context: JobContext) throws
        -> any DatabaseSession
    {
        let (odbc, settings) = (try ODBCLibrary(), connection.settings)
        let authorities = try AuthorityFile(for: connection, context.allowances)
        defer { withExtendedLifetime(authorities) {} }
        let hosts = AllowedHosts(context.allowances.hosts)
        var (text, family) =
            if let source = settings["dsn"] {
                try address(ofSource: source, odbc, hosts)
            } else {
                try address(of: settings, authorities?.path, odbc, hosts)
            }
        // Option 2 counts the rows that an update matches, like other databases. A silent reconnection would lose the
        // start of a transaction.
        if family == .mariaDB { text += "OPTION=2;AUTO_RECONNECT=0;CHARSET=utf8mb4;NOLOCALINFILE=1;" }
        if let database = settings["database"] { text += "DATABASE=\(database);" }
        if let user = settings["user"] { text += "UID=\(user);" }
        if let password = connection.secrets["password"] {
            let escaped: [UInt8] = password.utf8.flatMap { $0 == UInt8(ascii: "}") ? [$0, $0] : [$0] }
            text += "PWD={\(String(decoding: escaped, as: UTF8.self))};"
        }
        let session = try ODBCSession(text, odbc, speaksUTF8: family == .mariaDB, options, context.attempt)
        // This driver goes on without TLS if the server has none.
        if family == .mariaDB, settings["sslmode"] ?? "prefer" != "prefer",
            try session.rows("show session status like 'Ssl_version'").first?.last?.text?.isEmpty ?? true
        {
            throw DatabaseError(.connectionLost, "The server does not support TLS, which 'sslmode' requires")
        }
        return session
    }

    private static func address(
        of settings: [String: String],
        _ authorities: String?,
        _ odbc: ODBCLibrary,
        _ hosts: AllowedHosts
    ) throws -> (String, Family?) {
        let (driver, host, mode) = (settings["driver"] ?? "", settings["host"] ?? "", settings["sslmode"] ?? "prefer")
        guard let library = odbc.entry("Driver", of: driver, in: "odbcinst.ini") else {
            throw JobFailure.unsupported(
                "The ODBC driver \(quoted(driver)) is not registered in odbcinst.ini. Install it; the package "
                    + "odbc-mariadb has 'MariaDB Unicode', and tdsodbc has 'FreeTDS' for SQL Server"
            )
        }
        guard let family = Family(library: library) else {
            throw JobFailure.unsupported(
                "The driver \(quoted(driver)) needs a data source in odbc.ini. Name it in 'dsn'"
            )
        }
        let port = Int(settings["port"] ?? "") ?? family.port
        try hosts.check(host: host, port: port)
        let bare = host.filter { $0 != "[" && $0 != "]" }
        let text: String
        switch family {
        case .mariaDB:
            let verifying = authorities.map { "SSLVERIFY=1;SSLCA={\($0)};" } ?? ""
            text = "SERVER=\(bare);PORT=\(port);TCPIP=1;FORCETLS=1;" + verifying
        case .microsoft where settings["ca"] == nil:
            let (encrypts, trusts) = (mode == "prefer" ? "no" : "yes", authorities == nil ? "yes" : "no")
            text = "SERVER=tcp:\(host),\(port);Encrypt=\(encrypts);TrustServerCertificate=\(trusts);"
        case .freeTDS where authorities == nil:
            text = "SERVER=\(bare);PORT=\(port);Encryption=\(mode == "prefer" ? "request" : "require");"
        default: throw JobFailure.unsupported("This driver cannot verify certificates that way. Use a 'dsn'")
        }
        return ("DRIVER={\(driver)};" + text, family)
    }

    private static func address(ofSource source: String, _ odbc: ODBCLibrary, _ hosts: AllowedHosts) throws
        -> (String, Family?)
    {
        func entry(_ key: String) -> String? { odbc.entry(key, of: source, in: "odbc.ini") }
        guard let driver = entry("Driver") else {
            throw JobFailure.unsupported("The data source \(quoted(source)) is not defined. Add it to odbc.ini")
        }
        let family = Family(library: odbc.entry("Driver", of: driver, in: "odbcinst.ini") ?? driver)
        // A driver for files would be confined by nothing.
        guard let server = ["Server", "Servername", "Host", "Hostname"].compactMap(entry).first else {
            throw JobFailure.notAllowed("The data source \(quoted(source)) names no server. Give it the entry 'Server'")
        }
        // SQL Server's form is tcp:host\instance,port.
        let parts = server.trimmingPrefix("tcp:").split(separator: ",")
        let port = parts.dropFirst().first.flatMap { Int($0) } ?? entry("Port").flatMap { Int($0) } ?? family?.port
        try hosts.check(host: String((parts.first ?? "").prefix { $0 != "\\" }), port: port ?? 0)
        return ("DSN=\(source);", family)
    }
}
