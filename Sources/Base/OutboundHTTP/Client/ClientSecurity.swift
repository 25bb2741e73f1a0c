package import System

/// Whom a client trusts, and how it proves who it is. Requests share a connection only if all of this is equal.
package struct ClientSecurity: Hashable, Sendable {
    package var trustsSystem: Bool
    /// Certificates in PEM.
    package var authorities: String?
    /// PEM files, which are read for each new connection, and parsed if they have changed.
    package var authorityFiles: [String]
    package var identity: TLSIdentity?
    /// Whether the server may ask for the identity after it has read a request. Its refusal then no longer proves that
    /// the request had no effect.
    package var identifiesLate = false

    package init(trustsSystem: Bool = true, authorities: String? = nil, authorityFiles: [String] = []) {
        self.trustsSystem = trustsSystem
        self.authorities = authorities
        self.authorityFiles = authorityFiles
    }

    func trustStore() throws(PEMFailure) -> TrustStore {
        let given = authorities.map { [PEMText($0.utf8, named: "the trusted certificates")] } ?? []
        return try TrustStore.of(given + authorityFiles.map(PEMText.init(file:)), includesSystem: trustsSystem)
    }
}
