/// A node's identity according to its certificate.
package struct NodeCertificateIdentity: Hashable, Sendable {
    package var clusterID: ClusterIdentifier
    /// At least 1.
    package var nodeID: UInt64
    /// Names and addresses under which the node is reached, as written in the certificate.
    package var hosts: [HostName]
    /// Seconds since 1970.
    package var notBefore: Int64
    /// The last second of validity, in seconds since 1970.
    package var notAfter: Int64
}

/// A consistent set of a node's TLS files: the key matches the certificate even if they are read during a renewal.
package struct NodeCertificate: Hashable, Sendable {
    package var identity: NodeCertificateIdentity
    /// The node's own certificate, PEM.
    package var certificatePEM: [UInt8]
    /// Its private key, PEM. Never to be logged.
    package var keyPEM: [UInt8]
    /// The authorities whose nodes are trusted, PEM; usually one, two while a cluster moves to a new one.
    package var authorityPEM: [UInt8]
}

/// A node's folder: `node.pem`, `node.key` and `ca.pem`.
package enum CertificateFolder {
    package static let certificateName = "node.pem"
    package static let keyName = "node.key"
    package static let authorityName = "ca.pem"
    package static let authorityKeyName = "ca.key"

    /// The identity of the folder's node. Throws like ``load(_:now:)``.
    package static func read(
        _ path: String,
        now: Int64 = UTCTime.now()
    ) throws(CertificateError) -> NodeCertificateIdentity {
        try load(path, now: now).identity
    }

    /// Reads and validates a node's certificate, key and authorities.
    ///
    /// Throws a ``CertificateError`` if a file is missing or not PEM, the key is readable by others, the certificate
    /// names no node or does not match the key, no authority of the same cluster in `ca.pem` signed it, or it is not
    /// valid at `now` (seconds since 1970).
    package static func load(_ path: String, now: Int64 = UTCTime.now()) throws(CertificateError) -> NodeCertificate {
        let files = CertificateFiles(folder: path)
        let pair = try readPair(files)
        let authorityPEM = try files.read(authorityName)
        let authorities = try Certificate.all(pem: authorityPEM, name: files.path(authorityName))
        let name = files.path(certificateName)
        let identity = try identity(of: pair.certificate, name: name)
        for authority in authorities {
            guard let subject = authority.names.subject, subject.nodeID == nil, authority.isAuthority else {
                throw .input("'\(files.path(authorityName))' has a certificate that is not of a cluster's authority")
            }
            guard subject.clusterID == identity.clusterID else {
                throw .input(
                    "'\(files.path(authorityName))' has an authority of cluster \(subject.clusterID) instead of "
                        + "cluster \(identity.clusterID). The files of two clusters are mixed up"
                )
            }
        }
        try checkTime(identity, now: now, name: name)
        if let problem = pair.certificate.problem(against: authorities, at: now) {
            throw .input(
                "'\(name)' is not a valid node certificate signed by an authority in '\(files.path(authorityName))': "
                    + "\(problem)"
            )
        }
        return NodeCertificate(
            identity: identity,
            certificatePEM: pair.certificatePEM,
            keyPEM: pair.keyPEM,
            authorityPEM: authorityPEM
        )
    }

    struct Pair {
        var certificate: Certificate
        var certificatePEM: [UInt8]
        var keyPEM: [UInt8]
        /// The certificate still has its temporary name: a renewal is between its two renames, or crashed there.
        var isUnfinished = false
    }

    /// Reads the key and the matching certificate. A renewal replaces the key first, so briefly, or after a crash, the
    /// matching certificate still has its temporary name.
    static func readPair(_ files: CertificateFiles) throws(CertificateError) -> Pair {
        try files.checkSecret(keyName)
        let keyPEM = try files.read(keyName)
        let key = try PrivateKey(pem: keyPEM, name: files.path(keyName))
        if files.exists(certificateName + CertificateFiles.newSuffix),
            let pem = try? files.read(certificateName + CertificateFiles.newSuffix),
            let certificate = try? Certificate.all(pem: pem, name: "").first, certificate.fits(key)
        {
            return Pair(certificate: certificate, certificatePEM: pem, keyPEM: keyPEM, isUnfinished: true)
        }
        let pem = try files.read(certificateName)
        // The first one is the node's; others would be a chain.
        let certificate = try Certificate.all(pem: pem, name: files.path(certificateName))[0]
        guard certificate.fits(key) else {
            throw .input(
                "'\(files.path(keyName))' is not the key of '\(files.path(certificateName))'. Restore both files of "
                    + "one pair, or create a new pair with 'thalweg certs create-node'"
            )
        }
        return Pair(certificate: certificate, certificatePEM: pem, keyPEM: keyPEM)
    }

    static func identity(of certificate: Certificate, name: String) throws(CertificateError) -> NodeCertificateIdentity
    {
        let names = certificate.names
        guard let subject = names.subject, let nodeID = subject.nodeID else {
            throw .input(
                "'\(name)' must have one name of the form thalweg://CLUSTER/node/N, but has "
                    + (names.uris.isEmpty ? "none" : names.uris.map { "'\($0.prefix(80))'" }.joined(separator: ", "))
                    + "; make the certificate with 'thalweg certs create-node'"
            )
        }
        guard let notBefore = certificate.notBefore, let notAfter = certificate.notAfter else {
            throw .input("The validity period of '\(name)' cannot be read")
        }
        return NodeCertificateIdentity(
            clusterID: subject.clusterID,
            nodeID: nodeID,
            hosts: names.hosts,
            notBefore: notBefore,
            notAfter: notAfter
        )
    }

    private static func checkTime(
        _ identity: NodeCertificateIdentity,
        now: Int64,
        name: String
    ) throws(CertificateError) {
        guard now <= identity.notAfter else {
            throw .input(
                "The certificate '\(name)' expired at \(UTCTime.text(identity.notAfter)), and it is now "
                    + "\(UTCTime.text(now)). Renew it with 'thalweg certs renew'"
            )
        }
        guard now >= identity.notBefore else {
            throw .input(
                "The certificate '\(name)' is not valid before \(UTCTime.text(identity.notBefore)), and it is now "
                    + "\(UTCTime.text(now)). Check the machine's clock"
            )
        }
    }
}
