import ClusterCertificates
import Gateway
import Glibc
import StateMachine
import System

/// Turns a single server into a one-node cluster that others can join (`docs/internals/raft.md`).
///
/// The request is the file `opening` in the data folder. The next process to lock the folder marks the identity and
/// renames that file to `cluster`. After a crash between the two steps, the next start finishes.
package enum ClusterOpening {
    private static let planName = "opening"
    /// The file that says why the last request was refused.
    private static let refusalName = "opening-refused"

    /// Writes the request and waits until the folder belongs to a cluster node. A running server converts itself.
    ///
    /// - Throws: `DataFolderError` with the reason. The server is then unchanged.
    package static func request(_ settings: ClusterSettings, folder: String) async throws {
        var plan = settings
        plan.origin = .single
        let count = DataFolder.readText("\(folder)/\(GroupCount.fileName)").flatMap { Int($0) }
        plan.groups = GroupCount.founded(in: folder) ?? count ?? 1
        try checkOwner(of: folder)
        if access("\(folder)/\(planName)", F_OK) != 0, let present = try ClusterSettings.load(folder: folder) {
            guard present != plan else { return }
            throw DataFolderError(
                "'\(folder)' is already node \(present.nodeID) of a cluster. Add nodes with 'thalweg cluster join'"
            )
        }
        try check(plan, folder)
        unlink("\(folder)/\(refusalName)")
        try DataFolder.writeDurably(plan.encoded(), to: planName, in: folder)
        let deadline = ContinuousClock.now + .seconds(120)
        // A restarting server releases its folder briefly, so check the lock only once.
        if !DataFolder.isLocked(folder) { try complete(folder: folder) }
        while access("\(folder)/\(planName)", F_OK) == 0 {
            guard ContinuousClock.now < deadline else {
                throw DataFolderError(
                    "The server has not opened within two minutes. Check its log. It opens at its next start, unless "
                        + "you delete '\(folder)/\(planName)'"
                )
            }
            try await Task.sleep(for: .milliseconds(50))
        }
        guard let reason = DataFolder.readText("\(folder)/\(refusalName)") else { return }
        unlink("\(folder)/\(refusalName)")
        throw DataFolderError("the server stays as it is: \(reason)")
    }

    /// Whether there is a request that this process can carry out. Refuses one that it cannot: the server's user or
    /// sandbox may differ from the operator's.
    package static func isDue(folder: String) -> Bool { plan(in: folder) != nil }

    /// Carries out the request, if there is one. Call it only while no node runs in the folder.
    package static func complete(folder: String) throws {
        guard access("\(folder)/\(planName)", F_OK) == 0 else { return }
        let lock = try DataFolder.lockFolder(folder)
        defer { close(lock) }
        guard let plan = plan(in: folder), var file = try DataFolder.readIdentity(folder) else { return }
        file.identity.clusterID = plan.clusterID
        file.marks.insert(.cluster)
        try DataFolder.writeDurably(file.text + "\n", to: IdentityFile.name, in: folder)
        let settings = "\(folder)/\(ClusterSettings.fileName)"
        guard rename("\(folder)/\(planName)", settings) == 0, DataFolder.syncFolder(folder) else {
            throw DataFolderError("Cannot write '\(settings)': \(DataFolder.lastError())")
        }
    }

    /// Replicates the node's address, so that joining nodes can find it.
    static func announce(_ settings: ClusterSettings, _ administration: NodeAdministration) async {
        guard settings.origin == .single else { return }
        let change = ClusterChange.addLearner(node: settings.nodeID, address: settings.address.description)
        await waitUntil(pause: .milliseconds(50)) {
            let members = await administration.members()
            // A node that was removed later must not add itself again.
            guard members.isEmpty || members.contains(where: { $0.node == settings.nodeID && $0.address.isEmpty })
            else { return true }
            guard !members.isEmpty else { return false }
            return await administration.change(change, timeout: .seconds(10)) == .done
        }
    }

    private static func plan(in folder: String) -> ClusterSettings? {
        let path = "\(folder)/\(planName)"
        do {
            guard let bytes = try DataFolder.readFile(path, limit: ClusterSettings.bytesLimit) else { return nil }
            let plan = try ClusterSettings(bytes: bytes, path: path)
            // Once the identity is marked there is no way back.
            if try DataFolder.readIdentity(folder)?.marks.contains(.cluster) != true { try check(plan, folder) }
            return plan
        } catch {
            guard (try? DataFolder.readIdentity(folder))?.marks.contains(.cluster) != true else { return nil }
            try? DataFolder.writeDurably("\(error)\n", to: refusalName, in: folder)
            unlink(path)
            return nil
        }
    }

    /// Throws if the node could not start with these settings.
    private static func check(_ plan: ClusterSettings, _ folder: String) throws {
        guard let identity = try DataFolder.readIdentity(folder)?.identity else {
            throw DataFolderError("'\(folder)' is not the data folder of a server. Correct --data")
        }
        // Keep the id, so that the server's backups stay valid for the cluster.
        let own = String(repeating: "0", count: max(0, 16 - identity.clusterID.count)) + identity.clusterID
        guard plan.clusterID == own, plan.nodeID == identity.nodeID else {
            throw DataFolderError(
                "The certificate is for node \(plan.nodeID) of cluster \(plan.clusterID), but this is node "
                    + "\(identity.nodeID) of cluster \(own). Create one with 'thalweg certs create-ca --cluster-id "
                    + "\(own)' and 'thalweg certs create-node --node \(identity.nodeID)'"
            )
        }
        let certificate = try CertificateFolder.read(plan.certificates)
        try plan.check(certificateCluster: "\(certificate.clusterID)", certificateNode: certificate.nodeID)
        if let obstacle = PortProbe.obstacle(host: plan.bindHost, port: Int(plan.listen.port)) {
            throw DataFolderError("Cannot listen on \(plan.listen): \(obstacle). Correct --address, or add --listen")
        }
    }

    /// The server could not read files that another user creates in its folder.
    package static func checkOwner(of folder: String) throws {
        var facts = stat()
        guard stat("\(folder)/\(IdentityFile.name)", &facts) == 0, facts.st_uid != geteuid() else { return }
        let name = getpwuid(facts.st_uid).map { String(cString: $0.pointee.pw_name) } ?? "\(facts.st_uid)"
        throw DataFolderError(
            "This must run as \(name), who owns '\(folder)'. Put 'runuser --user \(name) --' before the command"
        )
    }
}
