import BPMNModel
import FEEL

/// The doubts that a bundle accepts at one of its elements (`docs/reference/run-warnings.md`).
struct WarningRules {
    private let acceptsAll: Bool
    private let accepted: [String]

    init(at elementID: String, in model: ProcessModel) {
        let rules = model.elements[0][extension: "warnings"]
        // The elements that are generated for a step have its id before their first dot.
        let step = elementID.prefix { $0 != "." }
        let own = rules?.children.first { $0["element"]?.prefix { $0 != "." } == step }
        acceptsAll = rules?["strict"] == "false"
        accepted = own?.names("names") ?? rules?.names("accept") ?? []
    }

    /// - Parameter problem: has no value, because whoever may read the instance may read its incidents.
    func enforce(_ kind: FEELDoubt.Kind, field: String? = nil, _ problem: @autoclosure () -> String) throws {
        guard !acceptsAll, !accepted.contains(kind.rawValue), !accepted.contains(Self.entry(kind, field)) else {
            return
        }
        throw StepFailure(
            type: .extractValue,
            message:
                "WARNING: \(problem()). If this is expected, add 'accept: [\(Self.entry(kind, field))]' to the step"
        )
    }

    private static func entry(_ kind: FEELDoubt.Kind, _ field: String?) -> String {
        kind.rawValue + (field.map { ":" + $0.filter { !$0.isWhitespace && $0 != "," } } ?? "")
    }
}

/// Judges the results of a bundle's own expressions.
extension Expressions {
    /// Raises the first doubt about a result that its step does not accept.
    ///
    /// - Returns: the failures that are no doubts.
    func judge(_ result: FEELResult, of source: String, at active: ActiveElement, in scope: VariableLookup) throws
        -> [FEELFailure]
    {
        guard !result.doubts.isEmpty else { return result.failures }
        let rules = WarningRules(at: active.element.id, in: active.model)
        for doubt in result.doubts {
            guard let problem = Self.problem(doubt, in: result, at: active, scope) else { continue }
            var place = Self.quoted(source)
            // The expression of a job's arguments is generated.
            if active.element.job != nil, let failure = result.failures.first(where: { $0.reason == doubt.reason }),
                !failure.writtenPlace.isEmpty
            {
                place = "the argument '\(failure.writtenPlace)'"
            }
            try rules.enforce(doubt.kind, field: doubt.field, "In '\(active.element.id)', \(place): \(problem)")
        }
        return result.failures.filter { $0.kind != .error }
    }

    /// With its advice; nil if the doubt is no sign of a mistake.
    private static func problem(
        _ doubt: FEELDoubt,
        in result: FEELResult,
        at active: ActiveElement,
        _ scope: VariableLookup
    ) -> String? {
        let text = "\(doubt.reason). \(doubt.advice)"
        guard let absence = doubt.absence else {
            // The error says more than the sum that its null has emptied.
            if doubt.kind == .nullOperand, result.failures.contains(where: { $0.kind == .error }) { return nil }
            return doubt.isHandled ? nil : text
        }
        // Names with an underscore are the compiler's.
        guard !result.foundPaths.contains(absence.path), !absence.path.hasPrefix("_") else { return nil }
        if let near = absence.nearNames.first(where: { !active.instance.process.reads(member: $0) }) {
            return "\(doubt.reason), but there is '\(near.prefix(100))'. "
                + (doubt.isHandled ? "Correct the name" : doubt.advice)
        }
        guard !doubt.isHandled else { return nil }
        let isMany = result.misses[absence.path, default: 0] >= FEELAbsence.many
        return absence.isBare || isMany || isColumn(absence.path, at: active, scope) ? text : nil
    }

    /// Whether a path names a column of a loop's table or query. What one of those rows lacks, all of them lack.
    private static func isColumn(_ path: String, at active: ActiveElement, _ scope: VariableLookup) -> Bool {
        func member(_ name: String, of variable: String) -> FEELValue? {
            if case .context(let context)? = scope.value(of: variable) { context[name] } else { nil }
        }
        let model = active.model
        let names = path.split(separator: ".")
        let loops = sequence(first: active.element) { $0.parent.map { model.elements[$0] } }.compactMap(\.loop)
        // The variables are those of `Compiler.loop`.
        let rows = loops.first { if case .collection(.feel("_page.items")) = $0.repetition { true } else { false } }
        guard names.count == 2, rows?.inputElement == String(names[0]) else { return false }
        return member("action", of: "_source") == .string("query") || member("isTable", of: "_pages") == .boolean(true)
    }
}

extension CompiledProcess {
    /// Whether an expression of a bundle may read a member of this name.
    fileprivate func reads(member: String) -> Bool {
        var expressions: [ModelExpression?] = model.flows.map(\.condition)
        for element in model.elements {
            expressions += (element.inputMappings + element.outputMappings).map(\.source)
            expressions.append(element.script?.expression)
            expressions.append(element.loop?.output?.element)
            if case .collection(let items)? = element.loop?.repetition { expressions.append(items) }
        }
        for case .feel(let source)? in expressions {
            if (try? expression(source))?.memberNames.contains(member) == true { return true }
        }
        return false
    }
}
