import Basics

/// What is needed to talk to a server.
package struct ConnectionSettings: Equatable, Sendable {
    let address: ServerAddress
    let credentials: Credentials
    /// A PEM file with the certificate authorities to trust instead of the system's.
    let authorityFile: String?
    /// Other nodes of the same cluster, for when `address` fails.
    var otherAddresses: [ServerAddress] = []
    /// A PEM file with the certificate to show to the server, and one with its key if that is not in the first.
    var certificateFile: String?
    var keyFile: String?
    /// The tenant that requests are made in; nil leaves it to the server.
    var tenant: String?
    /// Whether the client also uses the other members of the cluster, and where it remembers them.
    var learnsMembers = false
    var memberFile: MemberFile?

    package init(
        address: ServerAddress,
        credentials: Credentials,
        authorityFile: String?,
        otherAddresses: [ServerAddress] = [],
        certificateFile: String? = nil,
        keyFile: String? = nil,
        tenant: String? = nil
    ) {
        self.address = address
        self.credentials = credentials
        self.authorityFile = authorityFile
        self.otherAddresses = otherAddresses
        self.certificateFile = certificateFile
        self.keyFile = keyFile
        self.tenant = tenant
    }
}

/// The client's credentials. Never taken from arguments, which are visible to every local user.
package enum Credentials: Equatable, Sendable {
    case none
    case bearer(String)
    case basic(user: String, password: String)

    /// The value of the `Authorization` header.
    var headerValue: String? {
        switch self {
        case .none: nil
        case .bearer(let token): "Bearer \(token)"
        case .basic(let user, let password): "Basic " + Base64.encode(Array("\(user):\(password)".utf8))
        }
    }

    /// A token wins over user and password.
    package init(token: String?, user: String?, password: String?) throws(ClientFailure) {
        if let token, !token.isEmpty {
            guard token.utf8.allSatisfy({ $0 > 32 && $0 < 127 }) else {
                throw .usage(
                    "THALWEG_TOKEN contains spaces or characters that are not printable ASCII; copy the token again"
                )
            }
            self = .bearer(token)
        } else if let user, !user.isEmpty {
            guard !user.contains(":") else { throw .usage("THALWEG_USER must not contain a colon") }
            self = .basic(user: user, password: password ?? "")
        } else {
            self = .none
        }
    }
}
