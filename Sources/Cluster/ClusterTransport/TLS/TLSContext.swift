import Basics
import Networking

/// A node's own certificate and key and the CA it trusts, as read from its folder at one time.
struct TLSContext: Sendable {
    let mutual: MutualTLSContext
    /// Seconds from the moment of reading until the own certificate expires; negative when it has.
    let secondsLeft: Int64

    /// Reads `node.pem`, `node.key` and `ca.pem`.
    ///
    /// - Throws: `invalid` when a file cannot be used or the certificate names somebody else.
    init(folder: String, node: NodeID, clusterID: String) throws(TransportError) {
        do {
            self.mutual = try MutualTLSContext(
                certificate: folder + "/node.pem",
                key: folder + "/node.key",
                authority: folder + "/ca.pem"
            )
        } catch {
            let text =
                switch error {
                case .library(let reason): "OpenSSL does not offer TLS 1.3: \(reason)"
                case .certificate(let reason): "Cannot load a certificate in \(folder)/node.pem: \(reason)"
                case .key(let reason): "Cannot load the certificate's private key in \(folder)/node.key: \(reason)"
                case .authority(let reason): "Cannot load the cluster's CA in \(folder)/ca.pem: \(reason)"
                }
            throw TransportError(.invalid, text)
        }
        guard let name = CertificateName(among: self.mutual.names) else {
            throw TransportError(
                .invalid,
                "\(folder)/node.pem must have exactly one name thalweg://CLUSTER/node/N. Create the certificate with "
                    + "'thalweg certs create-node'"
            )
        }
        guard name.node == node, name.clusterID == clusterID else {
            throw TransportError(
                .invalid,
                "\(folder)/node.pem is the certificate of node \(name.node) of cluster \(name.clusterID), but this is "
                    + "node \(node) of cluster \(clusterID)"
            )
        }
        self.secondsLeft = self.mutual.secondsLeft
    }
}
