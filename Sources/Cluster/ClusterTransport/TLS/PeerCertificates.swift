import Networking

extension CertificateName {
    /// Nil unless a certificate with these URIs has exactly one, which names a node.
    init?(among names: [String]) {
        guard names.count == 1 else { return nil }
        self.init(names[0])
    }

    /// The identity of the peer, once the handshake is complete.
    static func ofPeer(in tls: TLSEngine?) throws(Refusal) -> CertificateName {
        guard let names = tls?.peerNames else { throw Refusal(.handshake, "The peer sent no certificate") }
        guard let name = CertificateName(among: names) else {
            let got = names.first.map { "'\(Identity.shown($0))'" } ?? "none"
            throw Refusal(
                .wrongNode,
                "The peer's certificate must have one name thalweg://CLUSTER/node/N, but has \(got)"
            )
        }
        return name
    }
}

extension Refusal {
    init(_ failure: TLSFailure, isServer: Bool) {
        guard let rejection = failure.rejection else {
            self.init(.handshake, "The \(isServer ? "peer" : "node") did not complete TLS 1.3: \(failure.reason)")
            return
        }
        let name = rejection.names.first.map { " ('\(Identity.shown($0))')" } ?? ""
        let problem =
            switch rejection.problem {
            case .expired: "has expired. Renew it with 'thalweg certs renew'"
            case .notYetValid: "is not valid yet. Compare the clocks"
            case .unknownAuthority: "is of another CA than this cluster's"
            case .other(let reason): "is not valid: \(reason)"
            }
        self.init(.handshake, "The peer's certificate\(name) \(problem)")
    }
}
