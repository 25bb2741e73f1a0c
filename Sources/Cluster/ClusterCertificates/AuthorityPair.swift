/// An authority's certificate and key in PEM, for a cluster whose nodes issue their own certificates.
package struct AuthorityPair: Hashable, Codable, Sendable {
    /// macOS and iOS refuse a server's certificate that spans more than 825 days, even from a private authority.
    private static let longestSpan: Int64 = 824 * 86_400

    package let certificate: String
    private let key: String

    package init(clusterID: ClusterIdentifier, validity: Validity) throws(CertificateError) {
        let subject = CertificateSubject(clusterID: clusterID, nodeID: nil)
        try self.init(CertificateRequest(subject: subject, validity: validity), key: try PrivateKey())
    }

    /// Reads the authority that `thalweg certs create-ca` has made.
    package init(folder: String, now: Int64) throws(CertificateError) {
        let authority = try Authority(folder: folder, now: now)
        self.certificate = String(decoding: try authority.certificate.pem(), as: UTF8.self)
        self.key = String(decoding: try authority.key.pem(), as: UTF8.self)
    }

    private init(_ request: CertificateRequest, key: PrivateKey) throws(CertificateError) {
        self.certificate = String(decoding: try request.issue(for: key).pem(), as: UTF8.self)
        self.key = String(decoding: try key.pem(), as: UTF8.self)
    }

    /// The same authority for another cluster. Clients know an authority by its name and key, which stay, and so trust
    /// the new cluster. Nodes compare the cluster's id, and so refuse those of the old one.
    package func moved(to clusterID: ClusterIdentifier) throws(CertificateError) -> AuthorityPair {
        let old = try read()
        let subject = CertificateSubject(clusterID: clusterID, nodeID: nil)
        let request = CertificateRequest(subject: subject, validity: old.validity, namesake: old.certificate)
        return try AuthorityPair(request, key: old.key)
    }

    /// Writes a new key and certificate for a node, unless the folder has a pair that is good for a while: one that
    /// this authority has signed, that names `hosts`, that all clients accept now, and that has more than a third of
    /// `seconds` left.
    ///
    /// - Parameter hosts: are added to those of the present certificate.
    /// - Returns: whether it has written them.
    package func certify(
        node: UInt64,
        hosts: [HostName],
        in folder: String,
        seconds: Int64,
        now: Int64
    ) throws(CertificateError) -> Bool {
        let own = try read()
        let files = CertificateFiles(folder: folder)
        let subject = CertificateSubject(clusterID: own.clusterID, nodeID: node)
        var validity = own.validity
        let today = max(now, validity.notBefore)
        validity.notAfter = min(today + seconds, validity.notAfter)
        // It begins as early as it may, so that the others accept it even if this clock is months ahead.
        validity.notBefore = max(validity.notBefore, validity.notAfter - Self.longestSpan)
        let present = try? CertificateFolder.readPair(files)
        let names = present?.certificate.names ?? CertificateNames()
        if let present, !present.isUnfinished, let end = present.certificate.notAfter, names.subject == subject,
            present.certificate.isSigned(by: own.certificate), hosts.allSatisfy(names.hosts.contains),
            let start = present.certificate.notBefore, start <= today, end - start <= Self.longestSpan,
            end - now > seconds / 3 || end >= validity.notAfter
        {
            return false
        }
        let all = Array((hosts + names.hosts.filter { !hosts.contains($0) }).prefix(HostName.countLimit))
        let key = try PrivateKey()
        let issued = try CertificateRequest(subject: subject, hosts: all, validity: validity)
            .issue(for: key, signedBy: (own.certificate, own.key))
        try files.locked { () throws(CertificateError) in
            // Otherwise a second crash could leave a key without its certificate, and lose the hosts.
            if present?.isUnfinished == true { try files.install(CertificateFolder.certificateName) }
            try ClusterAuthority.replace(
                files,
                certificate: (CertificateFolder.certificateName, try issued.pem()),
                key: (CertificateFolder.keyName, try key.pem())
            )
        }
        return true
    }

    /// Throws unless the certificate is that of a cluster's authority, and the key is its own.
    package func clusterID() throws(CertificateError) -> ClusterIdentifier { try read().clusterID }

    private func read() throws(CertificateError)
        -> (certificate: Certificate, key: PrivateKey, clusterID: ClusterIdentifier, validity: Validity)
    {
        let certificate = try Certificate.all(pem: Array(certificate.utf8), name: "the CA")[0]
        let key = try PrivateKey(pem: Array(key.utf8), name: "the CA")
        guard let subject = certificate.names.subject, certificate.isAuthority, certificate.fits(key),
            let start = certificate.notBefore, let end = certificate.notAfter
        else { throw .input("The CA's certificate and key are damaged, or do not belong together") }
        var validity = Validity(now: end, seconds: 0)
        validity.notBefore = start
        return (certificate, key, subject.clusterID, validity)
    }
}

extension CertificateFolder {
    /// Replaces a file atomically and durably. A missing folder is made for its owner alone.
    package static func write(_ text: String, to path: String, isSecret: Bool) throws(CertificateError) {
        let start = path.lastIndex(of: "/").map(path.index(after:)) ?? path.startIndex
        let files = CertificateFiles(folder: start == path.startIndex ? "." : String(path[..<start]))
        try files.makeFolder()
        try files.prepare(String(path[start...]), Array(text.utf8), isSecret: isSecret)
        try files.install(String(path[start...]))
    }
}
