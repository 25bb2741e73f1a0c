import ClusterCertificates
import FeatureKit
import Gateway
import Node
import SettingsFeature

extension KeyKeeper {
    /// This node's options, for a machine that joins. That machine gets the site of the members that it replaces.
    nonisolated func options(forReplacing lost: [UInt64], among members: [MemberStatus]) async throws -> PeerOptions? {
        let (data, settings) = (node.folder.path, settings)
        let declared = node.configuration.options.required(ServeOptions.self)
        let (found, certificate) = try await offload {
            (
                try PeerOptions(origin: "node \(settings.nodeID)", folder: data, declared: declared),
                try CertificateSummary.read(KeyFolder(settings.certificates).certificateFile).first
            )
        }
        guard var peer = found else { return nil }
        let replaced = members.filter { lost.contains($0.node) }
        func shared(_ words: [String?]) -> [String]? { Set(words).count == 1 ? words[0].map { [$0] } : nil }
        peer.values["site"] = shared(replaced.map(\.site))
        let priorities = replaced.map { member in member.electionPriority.flatMap { $0 == 50 ? nil : String($0) } }
        peer.values["election-priority"] = shared(priorities)
        peer.sites = Set(members.filter { !$0.isStandby }.compactMap(\.site)).sorted()
        let own = ([settings.address.host] + (peer.values["host"] ?? [])).compactMap { try? HostName($0) }
        peer.otherHosts = (certificate?.hosts ?? []).filter { !own.contains($0) }.map(\.description)
        return peer
    }
}
