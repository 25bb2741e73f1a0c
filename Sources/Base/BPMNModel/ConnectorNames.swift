/// How models name Camunda's connectors and their settings.
package enum ConnectorNames {
    /// The value of the property `inbound.type`.
    package static let webhook = "io.camunda:webhook:1"
    /// The properties of a webhook in which secrets are replaced, without the prefix `inbound.`.
    package static let webhookCredentials = [
        "hmacSecret", "auth.username", "auth.password", "auth.apiKey", "auth.jwt.jwkUrl", "auth.jwt.issuer",
        "auth.jwt.audience",
    ]
    /// The attribute that names an element's template.
    package static let template = "zeebe:modelerTemplate"

    /// Such as `io.camunda:slack:1` and `io.camunda.agenticai:aiagent:1`, but not the engine's own job types.
    package static func isConnector(jobType: String) -> Bool {
        jobType.hasPrefix("io.camunda:") || jobType.hasPrefix("io.camunda.") && !jobType.hasPrefix("io.camunda.zeebe:")
    }
}
