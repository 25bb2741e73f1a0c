import ClusterCertificates
import FeatureKit
import Glibc
import Node
import ProcessKit
import SettingsFeature

/// Says what a new node still needs to do the work of its peer.
struct PeerAdvice {
    let peer: PeerOptions
    let machine: Machine
    let serve: MachineOptions

    func warnings(after inheritance: Inheritance) async throws -> [String] {
        var warnings = inheritance.occupied.map { name in
            "--\(name) \(peer.values[name]?.last ?? "") of \(peer.origin) is not available on this machine. Free that "
                + "port or choose another, and repeat the command with '-- --\(name) PORT'."
        }
        let missing = inheritance.missing.filter { !inheritance.occupied.contains($0) }
        if !missing.isEmpty {
            let names = missing.map { "--\($0)" }.joined(separator: ", ")
            warnings.append(
                "These options of \(peer.origin) were not copied: \(names). "
                    + "If this node must do the same work, give it the files that they name, and repeat the command "
                    + "with the options after '--'."
            )
        }
        let hosts = peer.otherHosts.filter { host in !serve.certificateHosts.contains { $0.description == host } }
        if !hosts.isEmpty {
            warnings.append(
                "The certificate of \(peer.origin) also names \(hosts.joined(separator: ", ")). If clients reach this "
                    + "node by such a name, repeat the command with --allow-host NAME."
            )
        }
        if serve.values["site"] == nil, !peer.sites.isEmpty {
            warnings.append(
                "This node has no site, so it lacks the settings of the other voters' sites "
                    + "(\(peer.sites.joined(separator: ", "))). Repeat the command with --site NAME."
            )
        }
        for (name, prefix) in serve.declared.stores {
            guard let place = peer.location(name, for: serve.values) else { continue }
            if name == "backup-dir", place.hasPrefix("s3://"), peer.hasBackupCredentials == true { continue }
            let obstacle = place.hasPrefix("s3://") ? credentialsObstacle(prefix) : try await folderObstacle(place)
            if let obstacle { warnings.append("This node uses --\(name) \(place), but \(obstacle).") }
        }
        return warnings
    }

    private func credentialsObstacle(_ prefix: String) -> String? {
        let names = [prefix, "AWS_"].map { $0 + "ACCESS_KEY_ID" }
        guard let units = machine.units else {
            let isSet = names.contains { getenv($0) != nil }
            return isSet ? nil : "has no credentials. Start it with the \(prefix)* variables of the other nodes"
        }
        guard !names.contains(where: units.hasVariable) else { return nil }
        return "has no credentials. Copy the \(prefix)* variables to \(SystemUnits.nodeFile), and restart the node"
    }

    private func folderObstacle(_ path: String) async throws -> String? {
        let failure = try await machine.asOwner {
            faccessat(AT_FDCWD, path + "/.", W_OK, AT_EACCESS) == 0 ? nil : DataFolder.lastError()
        }
        let remedy = "add it to ReadWritePaths with 'systemctl edit thalweg', and restart the node"
        let isAllowed = try machine.units?.mayWrite(to: path) ?? true
        guard let failure else { return isAllowed ? nil : "its unit may not write there. To allow that, \(remedy)" }
        return "cannot write there: \(failure). Create or mount that folder\(isAllowed ? "" : ", " + remedy)"
    }
}
