package import BPMNModel
import Basics
import Records

/// Recognises a renamed process, which takes over the messages of its former id (`docs/internals/engine.md`).
extension Deployments {
    /// The recipients of a deployment's processes, by id, where they differ from the id. No two processes that events
    /// start have the same one.
    ///
    /// - Parameter retired: what the deployment has just retired, oldest version first.
    func recipients(of models: [DeployedModel], retiring retired: [RetiredDefinitionRecord], tenantID: String) throws
        -> [TextID: String]
    {
        var names: [TextID: String] = [:]
        var newcomers: [ProcessModel] = []
        for entry in models {
            if let latest = entry.latest, try state.retirement(of: latest.key) == nil {
                names[TextID(entry.model.id)] = latest.recipient
            } else {
                newcomers.append(entry.model)
            }
        }
        for (predecessor, successor) in try successions(from: retired, to: newcomers) {
            names[TextID(successor)] = predecessor.recipient
        }
        for model in newcomers where names[TextID(model.id)] == nil {
            names[TextID(model.id)] = try freeRecipient(for: model.id, tenantID: tenantID, besides: Array(names.values))
        }
        return names.filter { !$0.key.text.hasSameBytes(as: $0.value) }
    }

    private func successions(from retired: [RetiredDefinitionRecord], to newcomers: [ProcessModel]) throws
        -> [(predecessor: DefinitionRecord, successor: String)]
    {
        guard !retired.isEmpty, !newcomers.isEmpty else { return [] }
        let latest = try retired.compactMap { version in
            try state.latestDefinition(processID: version.processID, tenantID: version.tenantID).flatMap {
                $0.key == version.id ? $0 : nil
            }
        }
        return Succession.pairs(from: try latest.map { try process($0.key).model }, to: newcomers).map {
            (latest[$0.predecessor], newcomers[$0.successor].id)
        }
    }

    /// A process that comes back has its former recipient, unless a successor still uses that.
    private func freeRecipient(for processID: String, tenantID: String, besides taken: [String]) throws -> String {
        let definitions = state.rows(DefinitionRecord.self)
        let prefix: [IndexValue] = [.text(processID), .text(tenantID)]
        guard let last = try definitions.scan(DefinitionRecord.version, prefix, isReversed: true, limit: 1).first else {
            return processID
        }
        let name = last.recipient
        let users = try definitions.scan(limit: .max).filter { other in
            guard other.tenantID == tenantID, other.deletedAt == nil, other.recipient.hasSameBytes(as: name) else {
                return false
            }
            return try state.retirement(of: other.key) == nil
        }
        let isFree = users.isEmpty && !taken.contains { $0.hasSameBytes(as: name) }
        return isFree ? name : "\(processID)#\(last.version + 1)"
    }
}

package enum Succession {
    /// Pairs retired processes with new ones by their positions, the most alike first.
    package static func pairs(from retired: [ProcessModel], to newcomers: [ProcessModel]) -> [(
        predecessor: Int, successor: Int
    )] {
        let profiles = newcomers.map { MessageProfile($0) }
        var candidates: [(likeness: (Int, Int), predecessor: Int, successor: Int)] = []
        for (predecessor, model) in retired.enumerated() {
            let old = MessageProfile(model)
            for (successor, profile) in profiles.enumerated() {
                if let likeness = old.likeness(to: profile) { candidates.append((likeness, predecessor, successor)) }
            }
        }
        var pairs: [(predecessor: Int, successor: Int)] = []
        for next in candidates.sorted(by: { $0.likeness > $1.likeness })
        where !pairs.contains(where: { $0.predecessor == next.predecessor || $0.successor == next.successor }) {
            pairs.append((next.predecessor, next.successor))
        }
        return pairs
    }
}

/// The messages of a process.
private struct MessageProfile {
    private struct Use: Hashable {
        let elementID: String
        let name: ModelExpression
    }

    private let starts: Set<ModelExpression>
    private let uses: Set<Use>

    init(_ model: ProcessModel) {
        starts = Set(model.instantiatingElements.flatMap { Self.names(at: model.elements[$0]) })
        uses = Set(model.elements.flatMap { at in Self.names(at: at).map { Use(elementID: at.id, name: $0) } })
    }

    private static func names(at element: Element) -> [ModelExpression] {
        element.eventBehaviors.compactMap { ($0 as? MessageEvent)?.definition.name }
    }

    /// How many start messages and message events both have; nil if the other cannot be this process under a new id.
    /// Unrelated processes often wait for the same message, so a message event counts only with the same element id.
    func likeness(to other: MessageProfile) -> (Int, Int)? {
        let sharedStarts = starts.intersection(other.starts).count
        let sharedUses = uses.intersection(other.uses).count
        return (starts.isEmpty ? sharedUses : sharedStarts) > 0 ? (sharedStarts, sharedUses) : nil
    }
}
