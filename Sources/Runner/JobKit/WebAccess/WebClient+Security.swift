package import OutboundHTTP
import System

extension WebClient {
    /// The checked TLS settings of a connection, from texts in PEM; nil if it has none.
    package static func security(ca: String?, certificate: String?, key: String?) throws(JobFailure)
        -> ClientSecurity?
    {
        func failure(_ text: String) -> JobFailure { JobFailure("CONNECTION", text, isFinal: true) }
        guard (certificate == nil) == (key == nil) else {
            throw failure("The setting 'clientCertificate' and the secret 'clientKey' belong together. Give both")
        }
        guard ca != nil || certificate != nil else { return nil }
        var security = ClientSecurity(authorities: ca)
        if let certificate, let key {
            security.identity = TLSIdentity(
                certificate: PEMText(certificate.utf8, named: "'clientCertificate'"),
                key: PEMText(key.utf8, named: "'clientKey'")
            )
            security.identifiesLate = true
        }
        do {
            if let ca { try PEMText(ca.utf8, named: "the setting 'ca'").checkCertificates() }
            try security.identity?.checkForClient()
        } catch {
            throw failure("\(error)")
        }
        return security
    }
}
