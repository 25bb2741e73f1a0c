import BPMNModel
import ChangeRules
import Records

extension ChangeChecks {
    /// An instance goes on waiting for each message, at the same event or at another one for the same name.
    func checkMessages(_ change: inout CheckedChange, _ after: Position) throws {
        let (source, target) = (change.source, change.target)
        var awaited: Set<Int>?
        for record in change.kept + change.dissolved {
            for event in source.awaitedEvents(of: try source.place(of: record.elementID), as: record.kind) {
                let element = source.model.elements[event]
                guard !element.messageNames.isEmpty else { continue }
                let events = awaited ?? change.awaitedEvents(after)
                awaited = events
                let names = Set(events.flatMap { target.model.elements[$0].messageNames })
                let place = change.pair.elements[event].flatMap { events.contains($0) ? $0 : nil }
                let count = place.map { target.model.elements[$0].messageNames.count } ?? 0
                guard count < element.messageNames.count, !names.isSuperset(of: element.messageNames),
                    let lost = try state.subscriptions(elementInstance: record.key)
                        .first(where: { $0.elementID == element.id })
                else { continue }
                change.lose(
                    .message,
                    element.id,
                    "'\(element.id)' waits for the message '\(lost.messageName.prefix(200))', which nothing would "
                        + "receive. If the event has a new id, map it"
                )
            }
        }
    }
}

extension CheckedChange {
    fileprivate func awaitedEvents(_ after: Position) -> Set<Int> {
        let hosts = after.active.union(tokens.map { target.model.flows[$0.flow].target })
        let own = kept.flatMap { record in
            counterpart(of: record).map { target.awaitedEvents(of: $0, as: record.kind) } ?? []
        }
        return Set(own + hosts.flatMap { target.awaitedEvents(of: $0, as: target.model.elements[$0].kind) })
    }
}

extension Element {
    fileprivate var messageNames: [ModelExpression] {
        (eventParts + furtherEvents).compactMap { if case .message(let message) = $0 { message.name } else { nil } }
    }
}
