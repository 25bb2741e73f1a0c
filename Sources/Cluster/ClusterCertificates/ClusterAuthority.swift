/// A folder with a cluster's authority: `ca.pem` and `ca.key`. Makes and renews certificates.
package enum ClusterAuthority {
    /// An issued certificate.
    package struct Issued: Equatable, Sendable {
        package var subject: CertificateSubject
        package var validity: Validity
        /// The validity was shortened so that it does not outlast the authority's.
        package var isCut = false
    }

    /// Makes a cluster's authority in `folder`. An existing one is kept, unless `isForced`; then it stays as `.old`.
    package static func create(
        in folder: String,
        clusterID: ClusterIdentifier,
        validity: Validity,
        isForced: Bool = false
    ) throws(CertificateError) -> Issued {
        let files = CertificateFiles(folder: folder)
        try files.makeFolder()
        return try files.locked { () throws(CertificateError) in
            let names = [CertificateFolder.authorityName, CertificateFolder.authorityKeyName]
            if let name = names.first(where: { files.exists($0) }), !isForced {
                throw .refused(
                    "The folder already has an authority, '\(files.path(name))'. Without its key, no certificate of "
                        + "that cluster can be renewed. Choose another folder, or add --force to replace it"
                )
            }
            let subject = CertificateSubject(clusterID: clusterID, nodeID: nil)
            let key = try PrivateKey()
            let certificate = try CertificateRequest(subject: subject, validity: validity).issue(for: key)
            try replace(
                files,
                certificate: (CertificateFolder.authorityName, try certificate.pem()),
                key: (CertificateFolder.authorityKeyName, try key.pem())
            )
            return Issued(subject: subject, validity: validity)
        }
    }

    /// Makes the key and certificate of a node in `folder`, signed by the authority in `authorityFolder`.
    package static func createNode(
        _ nodeID: UInt64,
        hosts: [HostName],
        authorityFolder: String,
        in folder: String,
        validity: Validity,
        isForced: Bool = false,
        now: Int64 = UTCTime.now()
    ) throws(CertificateError) -> Issued {
        guard nodeID > 0 else { throw .input("A node id must be at least 1") }
        guard (1...HostName.countLimit).contains(hosts.count) else {
            throw .input("A certificate takes 1 to \(HostName.countLimit) hosts, not \(hosts.count)")
        }
        let authority = try Authority(folder: authorityFolder, now: now)
        let files = CertificateFiles(folder: folder)
        try files.makeFolder()
        guard !files.isSame(as: CertificateFiles(folder: authorityFolder)) else {
            throw .input(
                "'\(folder)' is the authority's folder, whose key must never be on a node. Choose another folder with "
                    + "--out"
            )
        }
        return try files.locked { () throws(CertificateError) in
            let names = [CertificateFolder.certificateName, CertificateFolder.keyName]
            if let name = names.first(where: { files.exists($0) }), !isForced {
                throw .refused(
                    "The folder already has a node's certificate, '\(files.path(name))'. Renew it with 'thalweg certs "
                        + "renew', or add --force to replace it"
                )
            }
            try files.prepare(CertificateFolder.authorityName, authority.pem)
            try files.install(CertificateFolder.authorityName)
            let subject = CertificateSubject(clusterID: authority.clusterID, nodeID: nodeID)
            return try issue(subject, hosts: hosts, by: authority, validity: validity, to: files)
        }
    }

    /// Issues a new key and certificate for a node, with the same node ID and hosts. The previous pair is kept as
    /// `node.pem.old` and `node.key.old`.
    ///
    /// The order is crash-safe: write and sync both new files under temporary names, copy the old ones, rename the key,
    /// rename the certificate. Between the two renames ``CertificateFolder/load(_:now:)`` finds the matching
    /// certificate under its temporary name, and the next renewal completes the rename.
    package static func renew(
        _ folder: String,
        authorityFolder: String,
        validity: Validity,
        now: Int64 = UTCTime.now()
    ) throws(CertificateError) -> Issued {
        let authority = try Authority(folder: authorityFolder, now: now)
        let files = CertificateFiles(folder: folder)
        return try files.locked { () throws(CertificateError) in
            let pair = try CertificateFolder.readPair(files)
            if pair.isUnfinished { try files.install(CertificateFolder.certificateName) }
            let name = files.path(CertificateFolder.certificateName)
            let old = try CertificateFolder.identity(of: pair.certificate, name: name)
            guard old.clusterID == authority.clusterID else {
                throw .input(
                    "'\(name)' belongs to cluster \(old.clusterID), but the authority is that of cluster "
                        + "\(authority.clusterID). Name another folder with --ca"
                )
            }
            let trustedName = files.path(CertificateFolder.authorityName)
            let trusted = try Certificate.all(pem: try files.read(CertificateFolder.authorityName), name: trustedName)
            guard trusted.contains(where: { $0.fits(authority.key) }) else {
                throw .input(
                    "'\(trustedName)' does not trust this newer authority of the same cluster yet. First append its "
                        + "ca.pem to the ca.pem of every node, then renew"
                )
            }
            let subject = CertificateSubject(clusterID: old.clusterID, nodeID: old.nodeID)
            return try issue(subject, hosts: old.hosts, by: authority, validity: validity, to: files)
        }
    }

    private static func issue(
        _ subject: CertificateSubject,
        hosts: [HostName],
        by authority: Authority,
        validity: Validity,
        to files: CertificateFiles
    ) throws(CertificateError) -> Issued {
        var issued = Issued(subject: subject, validity: validity)
        if validity.notAfter > authority.notAfter {
            issued.validity.notAfter = authority.notAfter
            issued.isCut = true
        }
        let key = try PrivateKey()
        let certificate = try CertificateRequest(subject: subject, hosts: hosts, validity: issued.validity)
            .issue(for: key, signedBy: (authority.certificate, authority.key))
        try replace(
            files,
            certificate: (CertificateFolder.certificateName, try certificate.pem()),
            key: (CertificateFolder.keyName, try key.pem())
        )
        return issued
    }

    static func replace(
        _ files: CertificateFiles,
        certificate: (name: String, pem: [UInt8]),
        key: (name: String, pem: [UInt8])
    ) throws(CertificateError) {
        try files.prepare(key.name, key.pem, isSecret: true)
        try files.prepare(certificate.name, certificate.pem)
        try files.keepOld(key.name, isSecret: true)
        try files.keepOld(certificate.name)
        try files.install(key.name)
        try files.install(certificate.name)
    }
}

/// An authority that was read from its folder and may sign.
struct Authority {
    let certificate: Certificate
    let key: PrivateKey
    let clusterID: ClusterIdentifier
    let notAfter: Int64
    let pem: [UInt8]

    init(folder: String, now: Int64) throws(CertificateError) {
        let files = CertificateFiles(folder: folder)
        let name = files.path(CertificateFolder.authorityName)
        guard files.exists(CertificateFolder.authorityName) else {
            throw .input(
                "There is no ca.pem in '\(folder)'. Create an authority with 'thalweg certs create-ca --out "
                    + "\(folder)', or name its folder with --ca"
            )
        }
        pem = try files.read(CertificateFolder.authorityName)
        certificate = try Certificate.all(pem: pem, name: name)[0]
        guard let subject = certificate.names.subject, subject.nodeID == nil, certificate.isAuthority else {
            throw .input("'\(name)' is not the certificate of a cluster's authority")
        }
        clusterID = subject.clusterID
        try files.checkSecret(CertificateFolder.authorityKeyName)
        let keyName = files.path(CertificateFolder.authorityKeyName)
        key = try PrivateKey(pem: try files.read(CertificateFolder.authorityKeyName), name: keyName)
        guard certificate.fits(key) else {
            throw .input("'\(keyName)' is not the key of '\(name)'. Restore both files")
        }
        guard let end = certificate.notAfter, now <= end else {
            throw .input(
                "The authority '\(name)' expired"
                    + (certificate.notAfter.map { " at \(UTCTime.text($0))" } ?? "")
                    + "; make a new one with the same --cluster-id"
            )
        }
        notAfter = end
    }
}
