import BPMNModel
import ConnectorKit
import Gateway
import HTTPAPI
import JSON
import ProcessEngine
import ProcessesFeature

/// A start event takes only the messages that are published after it was opened. So a buffered message is lost if the
/// event that it waits for closes, or moves to a process that is not the successor.
extension ProcessChange {
    private struct Start {
        /// Keys are in the order in which the events were opened.
        let key: Int64
        let processID: String
        let name: String
    }

    func lostMessages(_ successors: [String: ProcessModel]) async throws -> [Objection] {
        guard !leaving.isEmpty || arriving.contains(where: { processes.open($0.model.id) != nil }) else { return [] }
        let view = View.messageSubscription
        var starts: [Start] = []
        let filter = SearchFilter.all([
            view.equals("tenantId", .text(processes.tenantID)),
            view.equals("messageSubscriptionType", .text("START_EVENT")),
        ])
        try await call.seeingAll.forEachRow(of: view, filter) {
            let key = $0.integer("messageSubscriptionKey", of: view) ?? 0
            starts.append(
                Start(
                    key: key,
                    processID: $0.text("processDefinitionId", of: view),
                    name: $0.text("messageName", of: view)
                )
            )
        }
        var objections: [Objection] = []
        for start in starts {
            let next = arrival(start.processID)?.model ?? successors[start.processID]
            guard next.map({ !$0.mayStart(by: start.name) }) ?? leaving.contains(where: { $0.id == start.processID })
            else { continue }
            let heirs = starts.filter { $0.name == start.name && $0.key >= start.key }.map(\.processID)
            let count = try await waitingForTurn(try await untaken(start.name, by: heirs))
            guard count > 0 else { continue }
            objections.append(
                Objection(
                    kind: .lostMessages,
                    message:
                        "The process '\(start.processID)' has buffered messages '\(start.name)' that wait for their "
                        + "turn: \(count). It has no successor for them, so they would start nothing. Try again "
                        + "when it has handled them"
                )
            )
        }
        return try await objections + splitMessages(successors, starts)
    }

    /// Those that came early for a step which becomes the start of another process.
    private func splitMessages(_ successors: [String: ProcessModel], _ starts: [Start]) async throws -> [Objection] {
        let starting = Set(starts.map(\.name) + arriving.flatMap(\.model.startMessages))
        guard !starting.isEmpty else { return [] }
        var objections: [Objection] = []
        for version in leaving + arriving.compactMap({ processes.open($0.model.id) }) {
            guard let old = try await processes.model(of: version) else { continue }
            let next = arrival(version.id)?.model ?? successors[version.id]
            let dropped = old.awaitedMessages.subtracting(old.startMessages).subtracting(next?.awaitedMessages ?? [])
            for name in dropped.intersection(starting).sorted() {
                let heirs = starts.filter { $0.name == name }.map(\.processID)
                let count = try await untaken(name, by: heirs + [version.id]).count
                guard count > 0 else { continue }
                objections.append(
                    Objection(
                        kind: .lostMessages,
                        message:
                            "The process '\(version.id)' would no longer wait for the message '\(name)', of which it "
                            + "has not yet taken \(count). They start no other process. Try again when it has "
                            + "handled them"
                    )
                )
            }
        }
        return objections
    }

    /// The correlation keys of the buffered messages that none of these processes has taken. A renamed process takes
    /// them under an id that is no longer open.
    private func untaken(_ name: String, by processIDs: [String]) async throws -> [String] {
        let view = View.bufferedMessage
        let filter = SearchFilter.all([
            view.equals("tenantId", .text(processes.tenantID)), view.equals("name", .text(name)),
        ])
        var keys: [String] = []
        try await call.seeingAll.forEachRow(of: view, filter) { row in
            let takers = try JSONParser.parse(row.text("correlatedProcessIds", of: view)).arrayValue ?? []
            let isUntaken = takers.compactMap(\.stringValue).flatMap(Recipient.parts).allSatisfy {
                !processIDs.contains($0) && processes.open($0) != nil
            }
            if isUntaken { keys.append(row.text("correlationKey", of: view)) }
        }
        return keys
    }

    /// How many of these keys have started an instance that still runs. Other messages are older than the start event.
    private func waitingForTurn(_ keys: [String]) async throws -> Int {
        let view = View.correlatedSubscription
        let distinct = Array(Set(keys).subtracting([""]))
        var held: Set<String> = []
        for first in stride(from: 0, to: distinct.count, by: 500) {
            let filter = SearchFilter.all([
                .compare(
                    field: view.position("correlationKey"),
                    .in,
                    values: distinct[first...].prefix(500).map { .text($0) }
                ),
                .compare(field: view.position("elementInstanceKey"), .exists, values: [.integer(0)]),
                view.equals("tenantId", .text(processes.tenantID)), .related(.processInstance, Call.isRunningInstance),
            ])
            try await call.seeingAll.forEachRow(of: view, filter) { held.insert($0.text("correlationKey", of: view)) }
        }
        return keys.count(where: held.contains)
    }
}

extension ProcessModel {
    fileprivate var startMessages: [String] {
        instantiatingElements.flatMap { InboundWebhook.messageNames(of: elements[$0]) }
    }

    /// Those that are thrown have a job.
    fileprivate var awaitedMessages: Set<String> {
        Set(elements.filter { $0.job == nil }.flatMap(InboundWebhook.messageNames))
    }

    /// A name that an expression computes may be this one.
    fileprivate func mayStart(by name: String) -> Bool {
        let count = instantiatingElements.flatMap { elements[$0].eventParts }.count {
            if case .message = $0 { true } else { false }
        }
        return startMessages.contains(name) || startMessages.count < count
    }
}
