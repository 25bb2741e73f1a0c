import Basics
import OutboundHTTP

/// A server that notifications are sent to.
struct Endpoint: Sendable {
    var url: String
    var user: String?
    var password: String?
    var authorityFile: String?

    func rules(allowing networks: [Network]?) -> AddressRules {
        AddressRules(networks: networks, authorityFile: authorityFile, from: .alarmSettings)
    }

    /// Makes one HTTP request.
    ///
    /// - Parameter request: gets the header fields that log in.
    func send(
        timeoutSeconds: Int,
        allowing networks: [Network]?,
        _ request: @escaping @Sendable (CheckedClient, _ login: [(String, String)]) async throws -> Void
    ) async throws {
        guard let target = WebTarget(url) else { throw ChannelFailure("'url' must be like https://HOST:PORT/PATH") }
        let login = (user ?? target.login?.user).map { "\($0):\(password ?? target.login?.password ?? "")" }
        let headers = login.map { [("Authorization", "Basic \(Base64.encode(text: $0))")] } ?? []
        try await CheckedClient.with(target, rules: rules(allowing: networks), timeout: .seconds(timeoutSeconds)) {
            try await request($0, headers)
        }
    }
}
