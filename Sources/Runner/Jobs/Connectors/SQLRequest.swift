import CommandLineClient
import ConnectorKit
import Databases
import Foundation
import JSON
import JobKit

/// The SQL connector, as an `sql` job.
struct SQLRequest: ConnectorRequest {
    /// What ends the server's part of a JDBC address.
    static let authorityEnds = "/?;"

    let servers: [(host: String, port: Int)]
    let connection: Connection
    private let arguments: JSONValue

    init(_ inputs: JSONValue, _ attempt: Attempt) throws {
        let product = try inputs.requiredInput("database")
        let given = inputs.member("connection") ?? .null
        let hasURI = given.input("authType").map { $0 == "uri" } ?? (given.input("uri") != nil)
        var (host, port, properties) = ("", given.input("port"), [String: String]())
        if hasURI {
            (host, port, properties) = try Self.parts(of: inputs.requiredInput("connection.uri"))
        } else {
            host = try inputs.requiredInput("connection.host")
            (properties["user"], properties["password"]) = (given.input("username"), given.input("password"))
            properties["database"] = given.input("databaseName")
        }
        for entry in try given.texts(hasURI ? "uriProperties" : "properties").members {
            properties[entry.key.lowercased()] = entry.value.stringValue
        }
        for finding in properties.keys.sorted().compactMap({ SettingTable.jdbc.finding($0, $0) }) {
            guard !finding.isUnsupported else { throw JobFailure.unsupported(finding.text) }
            attempt.note(finding.text + ".")
        }
        let isPostgres = product == "POSTGRESQL"
        let number = port ?? (isPostgres ? "5432" : product == "MSSQL" ? "1433" : "3306")
        let settings = JSONFields(texts: [
            "host": host, "port": number, "user": properties["user"],
            "database": properties["database"] ?? properties["databasename"] ?? (isPostgres ? properties["user"] : nil),
            "sslmode": Self.security(properties.mapValues { $0.lowercased() }, host: host, isPostgres: isPostgres),
            "driver": isPostgres ? nil : product == "MSSQL" ? "FreeTDS" : "MariaDB Unicode",
        ])
        let type: any ConnectionType.Type = isPostgres ? PostgresConnection.self : ODBCConnection.self
        let secrets = JSONFields(texts: ["password": properties["password"]])
        connection = try Connection(checking: type, settings: settings, secrets: secrets)
        servers = [(host, Int(number) ?? 0)]
        var arguments = JSONFields(texts: ["connection": "connector"])
        let hasRows = inputs.input("data.returnResults") == "true"
        arguments[hasRows ? "query" : "statement"] = .string(try inputs.requiredInput("data.query"))
        arguments["parameters"] = inputs.member("data")?.member("variables")
        self.arguments = arguments.value
    }

    /// Reads `jdbc:KIND://HOST:PORT/DATABASE?NAME=VALUE&…`, and SQL Server's `;NAME=VALUE;…` after the port.
    private static func parts(of uri: String) throws -> (String, String?, [String: String]) {
        let start = uri.hasPrefix("jdbc:") ? uri.firstRange(of: "://")?.upperBound : nil
        let authority = uri[(start ?? uri.endIndex)...].prefix { !authorityEnds.contains($0) }
        guard let server = URLComponents(string: "//" + authority), let host = server.host, !host.isEmpty else {
            throw JobFailure.invalid("'connection.uri' must be like jdbc:postgresql://db.example.com:5432/shop")
        }
        var (rest, properties) = (uri[authority.endIndex...], [String: String]())
        (properties["user"], properties["password"]) = (server.user, server.password)
        let isEncoded = !rest.hasPrefix(";")
        func decoded(_ text: Substring) -> String { (isEncoded ? text.removingPercentEncoding : nil) ?? String(text) }
        if rest.hasPrefix("/") {
            let name = rest.dropFirst().prefix { $0 != "?" }
            if !name.isEmpty { properties["database"] = decoded(name) }
            rest = rest[name.endIndex...]
        }
        for pair in rest.dropFirst().split(separator: isEncoded ? "&" as Character : ";") {
            properties[pair.prefix { $0 != "=" }.lowercased()] = decoded(pair.drop { $0 != "=" }.dropFirst())
        }
        return (host, server.port.map { String($0) }, properties)
    }

    /// The `sslmode` that the properties of any of the JDBC drivers ask for. Nil leaves a connection's default.
    private static func security(_ properties: [String: String], host: String, isPostgres: Bool) -> String? {
        if let mode = properties["sslmode"] {
            if isPostgres { return mode }
            if ["require", "required", "trust"].contains(mode) { return "require" }
            if ["prefer", "preferred", "disable", "disabled", "false"].contains(mode) { return "prefer" }
            return mode.hasPrefix("verify") ? "verify-full" : nil
        }
        func isOn(_ name: String) -> Bool { ["true", "strict", ""].contains(properties[name] ?? "false") }
        func isOff(_ name: String) -> Bool { ["false", "no", "optional"].contains(properties[name] ?? "") }
        let trusts = isOn("trustservercertificate")
        if isOn("ssl") || isOn("encrypt") { return trusts ? "require" : "verify-full" }
        if isOn("usessl") || isOn("requiressl") {
            return trusts || ConnectionSecurity.isLoopback(host) ? "require" : "verify-full"
        }
        if ["ssl", "encrypt", "usessl"].contains(where: isOff) { return "prefer" }
        return trusts ? "require" : nil
    }

    func run(_ context: JobContext) async throws -> JSONValue {
        context.attempt.use(connection)
        // Not against the job's declaration, which has no positional parameters.
        let result = try await SQLJob.run(JobArguments(arguments, path: "input"), context)
        if let rows = result.member("rows") { return JSONValue(members: ["resultSet": rows]) }
        return JSONValue(members: ["modifiedRows": result.member("count") ?? .count(0)])
    }
}
