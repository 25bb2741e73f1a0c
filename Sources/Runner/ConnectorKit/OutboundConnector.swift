/// The outbound connectors of Camunda 8 that runners can serve, by their job types.
package enum OutboundConnector: String, CaseIterable, Sendable {
    case rest = "io.camunda:http-json:1"
    case graphQL = "io.camunda:connector-graphql:1"
    case sql = "io.camunda:connector-jdbc:1"
    case mail = "io.camunda:email:1"

    /// How the job types of all Camunda's connectors begin.
    package static let typePrefix = "io.camunda:"

    package var title: String {
        switch self {
        case .rest: "REST"
        case .graphQL: "GraphQL"
        case .sql: "SQL"
        case .mail: "mail"
        }
    }

    /// Its name in metrics.
    package var kind: String { "connector-" + title.lowercased() }

    /// The variables that it reads.
    package var inputs: [String] {
        switch self {
        case .rest:
            [
                "method", "url", "headers", "queryParameters", "body", "authentication", "connectionTimeoutInSeconds",
                "readTimeoutInSeconds", "storeResponse", "ignoreNullValues", "groupSetCookieHeaders",
            ]
        case .graphQL: ["graphql", "authentication"]
        case .sql: ["database", "connection", "data"]
        case .mail: ["protocol", "authentication", "data"]
        }
    }

    /// Those of them that it cannot do without.
    package var requiredInputs: [String] {
        switch self {
        case .rest: ["url"]
        case .graphQL: ["graphql"]
        case .sql: inputs
        case .mail: ["data"]
        }
    }

    /// The inputs that are identifiers rather than credentials.
    package static let namingInputs = [
        "authentication.username", "authentication.clientId", "authentication.audience", "authentication.scopes",
        "connection.username", "connection.host", "connection.port", "connection.databaseName",
        "connection.properties.user", "connection.uriProperties.user", "data.smtpConfig", "data.smtpAction.from",
        "data.smtpAction.to", "data.smtpAction.cc", "data.smtpAction.bcc",
    ]

    /// The inputs that decide which server it connects to.
    package var destinations: [String] {
        switch self {
        case .rest: ["url", "authentication.oauthTokenEndpoint"]
        case .graphQL: ["graphql.url", "authentication.oauthTokenEndpoint"]
        case .sql: ["connection.uri", "connection.host", "connection.port"]
        case .mail: ["data.smtpConfig.smtpHost", "data.smtpConfig.smtpPort"]
        }
    }

    /// The inputs that choose among features, with the values that work here.
    private var choices: KeyValuePairs<String, [String]> {
        let logins = ["noAuth", "basic", "bearer", "apiKey", "oauth-client-credentials-flow"]
        return switch self {
        case .rest, .graphQL: ["authentication.type": logins]
        case .sql: ["database": ["POSTGRESQL", "MYSQL", "MARIADB", "MSSQL"]]
        case .mail:
            [
                "protocol": ["smtp"], "authentication.type": ["simple", "noAuth"],
                "data.smtpActionDiscriminator": ["sendEmailSmtp"],
                "data.smtpConfig.smtpCryptographicProtocol": ["TLS", "STARTTLS", "SSL", "NONE"],
                "data.smtpAction.contentType": ["PLAIN", "HTML", "MULTIPART"],
            ]
        }
    }

    /// Why these inputs cannot be served; nil if they can.
    ///
    /// - Parameter input: returns an input as text by its dotted path.
    package func refusal(_ input: (String) -> String?) -> String? {
        for (path, supported) in choices {
            guard let given = input(path), !supported.contains(where: { $0.lowercased() == given.lowercased() })
            else { continue }
            return "The \(title) connector supports only \(supported.joined(separator: ", ")) for '\(path)'"
        }
        return nil
    }
}
