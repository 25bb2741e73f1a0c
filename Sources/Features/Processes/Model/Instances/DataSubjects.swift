package import BPMNModel
import Basics
import FEEL
import JSON
import Records

/// Notes whom an instance is about, so that an erasure finds it without reading variables.
struct DataSubjects: EnginePart, EmitsEvents, UsesExpressions {
    let core: Core<Self>

    /// Of one instance. One with more people is searched instead.
    private static let limit = 100

    /// Call after variables were written together: half of a change could name somebody else.
    func note(after document: VariableDocument, instance key: Key) throws {
        guard !document.entries.isEmpty else { return }
        let instance = try instance(key)
        guard let source = instance.process.subject else { return }
        let expression = try instance.process.expression(source)
        guard document.entries.contains(where: { expression.variableNames.contains($0.name) }) else { return }
        try note(expression, in: instance, isLast: false)
    }

    /// The instance may have been migrated to this model, or may never have got the variables.
    func noteAtEnd(of key: Key) throws {
        let instance = try instance(key)
        guard let source = instance.process.subject else { return }
        try note(try instance.process.expression(source), in: instance, isLast: true)
    }

    private func note(_ expression: FEELExpression, in instance: InstanceContext, isLast: Bool) throws {
        let (key, tenantID) = (instance.key, instance.record.tenantID)
        let lookup = VariableLookup(
            expressions: expressions,
            chain: [key],
            instance: key,
            tenantID: tenantID,
            overlay: [:]
        )
        // A subject that cannot be computed must not stop the work.
        let value = (try? expressions.run(expression, lookup).value) ?? .null
        if let failure = lookup.failure { throw failure }
        var (names, isComplete) = (Set<String>(), true)
        Self.collect(value, into: &names, &isComplete)
        let known = try state.rows(DataSubjectRecord.self).scan(DataSubjectRecord.process, [.key(key)]).map(\.digest)
        var new = Set(names.count > Self.limit ? [] : names.map(DataSubjectRecord.digest)).subtracting(known).sorted()
        let isNobody = isLast && !isComplete && known.isEmpty && new.isEmpty
        if isNobody || names.count > Self.limit || known.count + new.count > Self.limit {
            new = known.contains(DataSubjectRecord.unknown) ? [] : [DataSubjectRecord.unknown]
        }
        for digest in new {
            let row = DataSubjectRecord(
                key: newKey(),
                processInstanceKey: key,
                digest: digest,
                isShared: names.count > 1
            )
            try emit(DataSubjectNoted(row))
        }
    }

    private static func collect(_ value: FEELValue, into names: inout Set<String>, _ isComplete: inout Bool) {
        var open = [value]
        while let next = open.popLast() {
            switch next {
            case .string(let text) where !text.trimmed.isEmpty: names.insert(text)
            case .number(let number): names.insert(CanonicalJSON.number(number.description))
            case .list(let items): open += items
            default: isComplete = false
            }
        }
    }
}

package struct DataSubjectNoted: InsertsRow {
    package static let number: UInt64 = 978
    package static let since: FeatureLevel = 6
    package var row: DataSubjectRecord
    package init(_ row: DataSubjectRecord) { self.row = row }
}

extension ProcessModel {
    /// The FEEL expression that names the people whom an instance is about.
    package var subject: String? {
        if case .feel(let source)? = elements[0][extension: "subject"]?.expression("value") { source } else { nil }
    }
}
