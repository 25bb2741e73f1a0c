import Basics
import EventStream
import EventsFeature
import Gateway
import JSON
import Node
import OutboundHTTP
import StateMachine
import Synchronization
import System
import TraceExport

/// Sends spans to the collector while this node leads group 1. The cursor is stored after each export, so a span may
/// arrive twice after a failover, but is not lost.
final class TraceExporter: NodeService {
    private static let batchLimit = 1_000
    /// Between two exports that have caught up. Each costs an entry in the log.
    private static let pause = Duration.seconds(1)
    /// How far a cursor moves without any span before it is stored, in milliseconds.
    private static let idleSaving: Int64 = 600_000
    /// The collector would refuse these spans again.
    private static let finalStatuses: Set<Int> = [400, 413]

    private let settings: TraceSettings
    private let node: NodeContext
    private let startedAt: GroupTime
    private let reader = Mutex<EventReader?>(nil)
    private let counts = Mutex((exported: 0, refused: 0, failures: 0))
    fileprivate let isLeading = Atomic(false)

    init(_ settings: TraceSettings, _ node: NodeContext) {
        (self.settings, self.node, startedAt) = (settings, node, GroupTime(by: node.clock.now))
    }

    private var maySend: Bool { isLeading.load(ordering: .relaxed) && !node.hold.isHeld }

    func register(in services: inout Services) { services[TraceExporter.self] = self }
    func start(with services: Services) { reader.withLock { $0 = services[EventReader.self] } }

    func observer(of group: GroupID) -> (any StateObserver)? {
        group == KeepTraceCursor.home ? LeadObserver(self) : nil
    }

    var metricsText: String {
        let counts = counts.withLock { $0 }
        return [
            ("thalweg_trace_spans_total", "Spans that the collector has accepted.", counts.exported),
            ("thalweg_trace_refused_spans_total", "Spans that the collector has refused permanently.", counts.refused),
            ("thalweg_trace_export_failures_total", "Exports that have failed, and are repeated.", counts.failures),
        ].map { name, help, count in
            "# HELP \(name) \(help)\n# TYPE \(name) counter\n\(name) \(count)\n"
        }.joined()
    }

    func run() async {
        let rules = AddressRules(networks: nil, authorityFile: settings.authorityFile, from: .traceSettings)
        let client = CheckedClient(settings.target, rules: rules, timeout: .seconds(10))
        var failures = 0
        await every(Self.pause * min(1 + failures, 30), sleepsFirst: true) {
            guard maySend, let reader = reader.withLock({ $0 }) else { return }
            do {
                try await export(from: reader, to: client) { failures = 0 }
            } catch {
                guard !Task.isCancelled else { return }
                if failures % 20 == 0 { node.logger.warning("cannot export traces", metadata: ["error": "\(error)"]) }
                counts.withLock { $0.failures += 1 }
                failures += 1
            }
        }
        await client.close()
    }

    /// Returns when this node no longer leads, or is held.
    private func export(from reader: EventReader, to client: CheckedClient, onProgress: () -> Void) async throws {
        guard let stored = await keep("") else { return }
        var cursor = EventCursor(stored) ?? EventCursor()
        if stored.isEmpty {
            cursor = try await recent(in: reader)
            _ = await keep(cursor.text)
        }
        var saved = cursor
        while maySend, !Task.isCancelled {
            let batch: EventBatch
            do {
                batch = try await reader.read(after: cursor, Spans.selection, limit: Self.batchLimit, wait: Self.pause)
            } catch EventStreamError.expired(let group) {
                node.logger.warning(
                    "events expired before they were exported as spans",
                    metadata: ["group": "\(group)"]
                )
                cursor = try await reader.skippingExpired(cursor).cursor
                continue
            } catch EventStreamError.abandoned {
                cursor = try await recent(in: reader)
                continue
            }
            let spans = batch.events.compactMap(Spans.span)
            if !spans.isEmpty { try await send(spans, to: client) }
            onProgress()
            cursor = batch.cursor
            if !spans.isEmpty || cursor.lead(over: saved) > Self.idleSaving, await keep(cursor.text) != nil {
                saved = cursor
            }
            if batch.isAtEnd, !batch.events.isEmpty { try await Task.sleep(for: Self.pause) }
        }
    }

    /// Where to begin without a cursor of this cluster's history. Other nodes may have started a little earlier.
    private func recent(in reader: EventReader) async throws -> EventCursor {
        try await reader.latest().rewound(to: startedAt.later(by: -Self.idleSaving))
    }

    private func send(_ spans: [JSONValue], to client: CheckedClient) async throws {
        let body = Spans.request(spans, resource: settings.resource)
        do {
            try await client.notify(body, headers: [("Content-Type", "application/json")] + settings.headers)
            counts.withLock { $0.exported += spans.count }
        } catch {
            guard Self.finalStatuses.contains(error.status ?? 0) else { throw error }
            node.logger.error(
                "the collector refused spans",
                metadata: ["count": "\(spans.count)", "error": "\(error)"]
            )
            counts.withLock { $0.refused += spans.count }
        }
    }

    /// - Returns: the stored cursor; nil if the group has not answered, or lacks the feature level.
    private func keep(_ cursor: String) async -> String? {
        let outcome = await node.commands.submit(Command(KeepTraceCursor(cursor)), options: RequestOptions())
        guard case .answered(let answer) = outcome else { return nil }
        return answer.as(KeptTraceCursor.self)?.cursor
    }
}

private final class LeadObserver: StateObserver {
    private let exporter: TraceExporter

    init(_ exporter: TraceExporter) { self.exporter = exporter }

    /// The replica has moved to another node.
    deinit { exporter.isLeading.store(false, ordering: .relaxed) }

    func observe(_ replica: ObservedReplica) { exporter.isLeading.store(replica.ledTerm != nil, ordering: .relaxed) }
}
