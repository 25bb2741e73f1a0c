import JSON

/// A server address and credentials from one source: the options, the environment or a saved context.
struct ClientContext: Equatable, Sendable {
    var url: String?
    var authorityFile: String?
    var tenant: String?
    var certificateFile: String?
    var keyFile: String?
    var user: String?
    var password: String?
    var token: String?

    private static var fields: [(member: String, variable: String, path: WritableKeyPath<ClientContext, String?>)] {
        [
            ("url", "THALWEG_URL", \.url), ("caFile", "THALWEG_CA_FILE", \.authorityFile),
            ("tenant", "THALWEG_TENANT", \.tenant), ("certFile", "THALWEG_CERT_FILE", \.certificateFile),
            ("keyFile", "THALWEG_KEY_FILE", \.keyFile), ("user", "THALWEG_USER", \.user),
            ("password", "THALWEG_PASSWORD", \.password), ("token", "THALWEG_TOKEN", \.token),
        ]
    }

    /// This one, with its gaps filled from `other`. A secret is only taken for the user that it belongs to.
    func over(_ other: ClientContext) -> ClientContext {
        var other = other
        if self.user != nil || self.token != nil { other.token = nil }
        if self.user != nil, other.user != nil, self.user != other.user { other.password = nil }
        if self.certificateFile != nil { other.keyFile = nil }
        var result = self
        for field in Self.fields where self[keyPath: field.path] == nil {
            result[keyPath: field.path] = other[keyPath: field.path]
        }
        return result
    }

    /// At least one.
    func addresses() throws(ClientFailure) -> [ServerAddress] {
        let parts = (self.url ?? ServerAddress.standard).split(separator: ",", omittingEmptySubsequences: false)
        return try parts.map { part throws(ClientFailure) in try ServerAddress(String(part)) }
    }

    func settings() throws(ClientFailure) -> ConnectionSettings {
        let addresses = try self.addresses()
        return ConnectionSettings(
            address: addresses[0],
            credentials: try Credentials(token: self.token, user: self.user, password: self.password),
            authorityFile: self.authorityFile,
            otherAddresses: Array(addresses.dropFirst()),
            certificateFile: self.certificateFile,
            keyFile: self.keyFile,
            tenant: self.tenant
        )
    }

    /// As it is saved.
    var document: JSONValue {
        var fields = JSONFields()
        for field in Self.fields { fields[field.member] = self[keyPath: field.path].map { .string($0) } }
        return fields.value
    }
}

extension ClientContext {
    init(_ environment: (String) -> String?) {
        self.init()
        for field in Self.fields { self[keyPath: field.path] = environment(field.variable) }
    }

    /// Nil unless all members are known, and texts.
    init?(document: JSONValue) {
        guard let object = document.objectValue else { return nil }
        self.init()
        for name in object.keys {
            guard let field = Self.fields.first(where: { $0.member == name }), let text = object[name]?.stringValue
            else { return nil }
            self[keyPath: field.path] = text
        }
    }
}
