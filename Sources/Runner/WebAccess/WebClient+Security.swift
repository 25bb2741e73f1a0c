package import JobKit
package import OutboundHTTP

extension WebClient {
    /// The TLS settings of a connection, from texts in PEM; nil if it has none.
    package static func security(ca: String?, certificate: String?, key: String?) throws(JobFailure)
        -> ClientSecurity?
    {
        func failure(_ text: String) -> JobFailure { JobFailure("CONNECTION", text, isFinal: true) }
        func checkCertificates(_ text: String, _ name: String) throws(JobFailure) {
            guard PEMText.hasCertificates(text) else {
                throw failure("The setting '\(name)' has no certificate. Give the content of a PEM file, not its path")
            }
        }
        guard ca != nil || certificate != nil || key != nil else { return nil }
        if let ca { try checkCertificates(ca, "ca") }
        var security = ClientSecurity(authorities: ca)
        guard certificate != nil || key != nil else { return security }
        guard let certificate, let key else {
            throw failure("The setting 'clientCertificate' and the secret 'clientKey' belong together. Give both")
        }
        guard PEMText.hasKey(key) else {
            throw failure("The secret 'clientKey' cannot be read. Give a private key in PEM, without a passphrase")
        }
        try checkCertificates(certificate, "clientCertificate")
        security.identity = ClientSecurity.Identity(certificate: certificate, key: key)
        return security
    }
}
