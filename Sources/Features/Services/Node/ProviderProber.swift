import Basics
import Bundles
import Gateway
import Node
import OutboundHTTP
import ProcessEngine
import ServiceDescriptions
import SubscriptionsFeature
import Synchronization
import System

/// Sends the health probes of providers while this node leads group 0, and reports each change of a verdict.
final class ProviderProber: NodeService {
    /// A description that may have probes.
    fileprivate struct File: Sendable {
        let record: FileVersionRecord
        let content: [UInt8]
    }

    private struct Target: Hashable {
        /// Names the provider.
        let subject: ProviderHealthRecord
        let probe: HealthProbe
    }

    private let node: NodeContext
    private let rules: AddressRules
    private let verdicts = Mutex<[ProviderHealthRecord]>([])
    private let files = AsyncStream.makeStream(of: [File].self, bufferingPolicy: .bufferingNewest(1))

    init(_ node: NodeContext) {
        self.node = node
        rules =
            node.configuration.options[WebhookOptions.self]?.rules
            ?? AddressRules(networks: [], authorityFile: nil, from: .nodeOptions)
    }

    func observer(of group: GroupID) -> (any StateObserver)? {
        group == EngineGroups.cluster ? DescriptionObserver(self) : nil
    }

    fileprivate func note(_ descriptions: [File], verdicts known: [ProviderHealthRecord]) {
        verdicts.withLock { $0 = known }
        files.continuation.yield(descriptions)
    }

    func run() async {
        var workers: [Target: Task<Void, Never>] = [:]
        var parsed: [Key: [Target]] = [:]
        for await descriptions in files.stream {
            parsed = Dictionary(
                uniqueKeysWithValues: descriptions.map {
                    ($0.record.key, parsed[$0.record.key] ?? Self.targets(in: $0))
                }
            )
            let targets = Set(parsed.values.joined())
            for (target, worker) in workers where !targets.contains(target) {
                worker.cancel()
                workers[target] = nil
            }
            for target in targets where workers[target] == nil { workers[target] = Task { await watch(target) } }
            let probed = Set(targets.map(\.subject))
            for row in verdicts.withLock({ $0 })
            where !probed.contains(.init(tenantID: row.tenantID, offerID: row.offerID, url: row.url)) {
                await report(.delete, row)
            }
        }
        for worker in workers.values { worker.cancel() }
    }

    private static func targets(in file: File) -> [Target] {
        let (bytes, values) = (ServiceDescription.byteLimit, ServiceDescription.valueLimit)
        guard let document = try? YAMLDocument.json(file.content, byteLimit: bytes, valueLimit: values),
            let description = try? ServiceDescription(id: file.record.resourceID, version: nil, document: document)
        else { return [] }
        return description.offers.compactMap { offer in
            offer.probe.map {
                Target(subject: .init(tenantID: file.record.tenantID, offerID: offer.id, url: $0.url), probe: $0)
            }
        }
    }

    /// A report that is lost is sent again after the next probe, because the verdicts come from the state.
    private func watch(_ target: Target) async {
        var failures = 0
        await every(.milliseconds(target.probe.interval)) {
            let verdict = await probe(target)
            guard !Task.isCancelled else { return }
            failures = verdict?.isDown == true ? failures + 1 : 0
            let known = verdicts.withLock { $0.first { $0.isAbout(sameProviderAs: target.subject) } }
            if let verdict {
                let isSure = !verdict.isDown || failures >= target.probe.failures
                if isSure, known?.isDown != verdict.isDown { await report(known == nil ? .create : .update, verdict) }
            } else if let known {
                await report(.delete, known)
            }
        }
    }

    /// Nil if the provider answers with a status of 2xx.
    private func probe(_ target: Target) async -> ProviderHealthRecord? {
        var verdict = target.subject
        do {
            guard let address = WebTarget(target.probe.url) else { throw DeliveryFailure("its URL is not valid") }
            _ = try await rules.addresses(of: address.host)
            verdict.isDown = true
            try await CheckedClient.with(address, rules: rules, timeout: .milliseconds(target.probe.timeout)) {
                try await $0.notify(nil, headers: [])
            }
            return nil
        } catch {
            verdict.reason = (verdict.isDown ? "The probe failed: " : "The probe is not sent: ") + "\(error)"
            return verdict
        }
    }

    private func report(_ action: Command.ChangeSetting.Action, _ row: ProviderHealthRecord) async {
        let command = Command.changeSetting(action, .health(row))
        _ = await node.commands.submit(command, options: RequestOptions(timeout: .seconds(5)))
    }
}

/// Hands the prober the descriptions and verdicts whenever group 0 has told the other groups something.
private final class DescriptionObserver: StateObserver {
    private let prober: ProviderProber
    private var term: Term?
    private var index = LogIndex.zero
    private var sequence: Int64 = -1
    /// Empty for a file without probes.
    private var contents: [Key: [UInt8]] = [:]

    init(_ prober: ProviderProber) { self.prober = prober }

    func observe(_ replica: ObservedReplica) {
        guard replica.ledTerm != term || term != nil && replica.appliedIndex != index else { return }
        if replica.ledTerm != term { sequence = -1 }
        (term, index) = (replica.ledTerm, replica.appliedIndex)
        guard term != nil else { return prober.note([], verdicts: []) }
        // A state that cannot be read is tried again at the next entry.
        try? read(replica.state)
    }

    private func read(_ state: any GroupState) throws {
        let latest = try state.lastSequence(sentTo: EngineGroups.instances)
        guard latest != sequence else { return }
        let records = try state.latestServiceFiles(of: nil)
        var kept: [Key: [UInt8]] = [:]
        for record in records {
            kept[record.key] =
                try contents[record.key]
                ?? state.resource(record.key).flatMap {
                    $0.content.firstRange(of: "health".utf8) == nil ? nil : $0.content
                }
                ?? []
        }
        let files = records.map { ProviderProber.File(record: $0, content: kept[$0.key] ?? []) }
        prober.note(files.filter { !$0.content.isEmpty }, verdicts: try state.providerHealth())
        (contents, sequence) = (kept, latest)
    }
}
