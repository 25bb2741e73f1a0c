import BPMNModel
import Basics
import FEEL
import JSON
import Records

/// Finds variables for an expression: from the innermost scope outwards, read only when asked for. Those of the
/// cluster come last.
final class VariableLookup: FEELScope {
    private let expressions: Expressions
    private let chain: [Key]
    private let instance: Key
    private let tenantID: String
    /// Values that are not stored yet, which hide stored ones, and those that were read: a loop may ask for a long
    /// list in every turn.
    private(set) var known: [TextID: FEELValue]
    private(set) var failure: (any Error)?
    /// For a client's own expression, which must not see what is hidden.
    var isMasked = false
    private(set) var hasReadHidden = false

    init(expressions: Expressions, chain: [Key], instance: Key, tenantID: String, overlay: [TextID: FEELValue]) {
        self.expressions = expressions
        self.chain = chain
        self.instance = instance
        self.tenantID = tenantID
        self.known = overlay
    }

    func value(of name: String) -> FEELValue? {
        if let value = known[TextID(name)] { return value }
        guard failure == nil else { return nil }
        do {
            for scope in chain {
                if let found = try expressions.state.variable(name, scope: scope, processInstance: instance),
                    let value = try expressions.outputCollections.currentValue(of: found)
                {
                    if name == ClusterVariableCache.name, try isInBundle() { break }
                    let isHidden = found.hiddenValue != nil
                    if isHidden { hasReadHidden = true }
                    let converted = try VariableConversion.value(of: isHidden && isMasked ? found.shownValue : value)
                    known[TextID(name)] = converted
                    return converted
                }
            }
            return name == ClusterVariableCache.name ? try clusterVariables() : nil
        } catch {
            failure = error
        }
        return nil
    }

    func function(named name: String) -> FEELFunction? {
        do {
            return try expressions.partyFunction(named: name, of: instance, at: chain)
        } catch {
            failure = error
            return nil
        }
    }

    func isDeclaredText(_ path: [String]) -> Bool {
        do {
            guard path.count == 1, let record = try expressions.state.processInstance(instance) else { return false }
            return try expressions.process(record.definitionKey).model.elements[0].inputs.contains {
                $0.name == path[0] && $0.check == .feel("value instance of string")
            }
        } catch {
            failure = error
            return false
        }
    }

    func clusterVariables() throws -> FEELValue {
        try expressions.transaction.runtime(Engine.self).clusterVariables
            .value(for: tenantID, in: expressions.state, of: expressions.group)
    }

    private func isInBundle() throws -> Bool {
        try expressions.state.processInstance(instance).map { try expressions.process($0.definitionKey).model.isBundle }
            ?? false
    }
}

/// Evaluates FEEL expressions as an element instance sees them, and counts their cost.
struct Expressions: EnginePart, EmitsEvents, UsesTransaction, UsesOutputCollections, UsesRemoteStarts,
    UsesVariables
{
    let core: Core<Self>

    struct Memory {
        /// The expression that was evaluated last, with its warnings; nil if it was plain text.
        fileprivate var lastEvaluation: (source: String, warnings: [String], failures: [FEELFailure])?
    }

    /// Evaluates an expression as the element instance sees it.
    ///
    /// - Throws: `StepFailure` when a limit stops it.
    func evaluate(
        _ expression: ModelExpression,
        in active: ActiveElement,
        chain: [Key],
        overlay: [TextID: FEELValue] = [:]
    ) throws -> FEELValue {
        switch expression {
        case .literal(let text):
            memory.expressions.lastEvaluation = nil
            return .string(text)
        case .feel(let source):
            let parsed = try active.instance.process.expression(source)
            let lookup = VariableLookup(
                expressions: self,
                chain: chain,
                instance: active.instance.key,
                tenantID: active.instance.record.tenantID,
                overlay: overlay
            )
            let zone = try scheduleZone(for: source, in: active)
            let result: FEELResult
            do {
                result = try run(parsed, lookup, findsDoubts: active.model.isBundle, zone: zone)
            } catch {
                throw StepFailure(type: .extractValue, message: "The expression '\(source)' was stopped: \(error)")
            }
            if let failure = lookup.failure { throw failure }
            try Omissions.check(result, among: lookup.known.values)
            let failures = try judge(result, of: source, at: active, in: lookup)
            if let failure = lookup.failure { throw failure }
            memory.expressions.lastEvaluation = (source, result.warnings, failures)
            return result.value
        }
    }

    /// For the message of a failure: the type of the value that was evaluated last, and how it came about.
    func describe(_ value: FEELValue) -> String { value.typeName + lastOrigin }

    /// Names the expression that was evaluated last and what it lacked, such as a variable; empty for plain text.
    var lastOrigin: String {
        guard let (source, warnings, failures) = memory.expressions.lastEvaluation else { return "" }
        let reason = warnings.first ?? failures.first?.reason
        return " from \(Self.quoted(source))" + (reason.map { ": \($0.prefix(200))" } ?? "")
    }

    var lastFailures: [FEELFailure] { memory.expressions.lastEvaluation?.failures ?? [] }

    /// None of the flows out of an element can be taken.
    func noFlow(outOf active: ActiveElement) -> StepFailure {
        let conditions = active.element.outgoing.compactMap { index -> String? in
            if case .feel(let source)? = active.model.flows[index].condition { Self.quoted(source) } else { nil }
        }
        let named = (conditions.prefix(5) + (conditions.count > 5 ? ["…"] : [])).joined(separator: ", ")
        return StepFailure(
            type: .condition,
            message: "No flow out of '\(active.element.id)' has a condition that holds, and there is no default flow"
                + (named.isEmpty ? "" : "; these are false: \(named)")
        )
    }

    static func quoted(_ source: String) -> String {
        let text = source[...].trimmingSpaces()
        return "'\(text.prefix(200))\(text.count > 200 ? "…" : "")'"
    }

    /// Evaluates what a client asks for.
    func evaluate(_ command: Command.EvaluateExpression) throws -> Answer.Evaluation {
        guard command.expression.hasPrefix("=") else {
            return Answer.Evaluation(value: VariableConversion.json(of: .string(command.expression)))
        }
        try variables.checkNames(command.variables)
        var chain: [Key] = []
        var instance = Key(0)
        var tenantID = command.tenantID
        if let scope = command.scope {
            guard let record = try state.elementInstance(scope) else {
                throw Rejection(.notFound, "There is no element or process instance \(scope)")
            }
            chain = try scopeChain(record)
            instance = record.processInstanceKey
            tenantID = try state.processInstance(instance)?.tenantID ?? tenantID
        }
        let overlay = try command.variables.entries.map {
            (TextID($0.name), try VariableConversion.value(of: $0.value))
        }
        let source = String(command.expression.dropFirst())
        let lookup = VariableLookup(
            expressions: self,
            chain: chain,
            instance: instance,
            tenantID: tenantID,
            overlay: Dictionary(overlay) { first, _ in first }
        )
        lookup.isMasked = true
        let result: FEELResult
        do {
            result = try run(try FEELExpression(source), lookup)
        } catch {
            throw Rejection(.invalidArgument, "The expression has no value: \(error)")
        }
        if let failure = lookup.failure { throw failure }
        return Answer.Evaluation(value: VariableConversion.json(of: result.value), warnings: result.warnings)
    }

    /// Evaluates a text in the model of a start event, such as the name of its message.
    ///
    /// - Parameter what: its description, with an article, for the failure's message.
    func evaluateStaticString(
        _ expression: ModelExpression,
        _ what: String,
        at element: Element,
        of process: CompiledProcess
    ) throws -> String {
        guard case .string(let text) = try evaluateStatic(expression, process: process) else {
            throw StepFailure(type: .extractValue, message: "The expression at '\(element.id)' does not give \(what)")
        }
        return text
    }

    /// Evaluates an expression of a definition outside of any instance: with no variables but these and the
    /// cluster's.
    func evaluateStatic(
        _ expression: ModelExpression,
        process: CompiledProcess,
        variables: FEELContext = FEELContext(),
        zone: String? = nil
    ) throws -> FEELValue {
        memory.expressions.lastEvaluation = nil
        switch expression {
        case .literal(let text): return .string(text)
        case .feel(let source):
            let lookup = VariableLookup(
                expressions: self,
                chain: [],
                instance: Key(0),
                tenantID: process.definition.tenantID,
                overlay: Dictionary(variables.entries.map { (TextID($0.key), $0.value) }) { $1 }
            )
            do {
                let value = try run(try process.expression(source), lookup, zone: zone).value
                if let failure = lookup.failure { throw failure }
                return value
            } catch let failure as FEELEvaluationError {
                throw StepFailure(type: .extractValue, message: "Expression '\(source)' was stopped: \(failure)")
            }
        }
    }

    /// Evaluates, and counts the steps that it takes; one that a limit stops has taken all there are.
    func run(_ expression: FEELExpression, _ scope: some FEELScope, findsDoubts: Bool = false, zone: String? = nil)
        throws -> FEELResult
    {
        var settings = expressionEnvironment(expression.usesRandomness)
        settings.findsDoubts = findsDoubts
        settings.clockZone = zone
        do {
            let result = try expression.evaluate(scope, environment: settings)
            charge(expressionSteps: result.steps)
            return result
        } catch {
            charge(expressionSteps: environment.limits.expressionSteps)
            throw error
        }
    }

    /// An expression that uses random values has a key of its own as the seed: no other evaluation ever has the same,
    /// in no group, in no batch and on no leader.
    func expressionEnvironment(_ usesRandomness: Bool) -> FEELEnvironment {
        FEELEnvironment(
            nowEpochMilliseconds: now.rawValue,
            timeZoneRules: environment.timeZoneRules,
            stepLimit: environment.limits.expressionSteps,
            randomSeed: usesRandomness ? UInt64(bitPattern: newKey().rawValue) : 0
        )
    }

    /// A text, as job types and the like need it.
    func evaluateString(
        _ expression: ModelExpression,
        _ what: String,
        in active: ActiveElement,
        chain: [Key]
    ) throws -> String {
        switch try evaluate(expression, in: active, chain: chain) {
        case .string(let text): return text
        case let other:
            throw StepFailure(
                type: .extractValue,
                message: "In '\(active.element.id)', \(what) must be a STRING, but is \(describe(other))"
            )
        }
    }

    /// A whole number, as retries and priorities need it.
    func evaluateInteger(
        _ expression: ModelExpression,
        _ what: String,
        in active: ActiveElement,
        chain: [Key]
    ) throws -> Int32 {
        let value = try evaluate(expression, in: active, chain: chain)
        let number: Int64? =
            switch value {
            case .number(let decimal): decimal.int64
            case .string(let text): Int64(text)
            default: nil
            }
        guard let number, let narrow = Int32(exactly: number) else {
            throw StepFailure(
                type: .extractValue,
                message: "In '\(active.element.id)', \(what) must be a NUMBER, but is \(describe(value))"
            )
        }
        return narrow
    }

    /// A correlation key: text, or a number written out.
    func evaluateCorrelationKey(
        _ expression: ModelExpression,
        in active: ActiveElement,
        chain: [Key]
    ) throws -> String {
        switch try evaluate(expression, in: active, chain: chain) {
        case .string(let text): return text
        // In the form that a client uses to publish a message for the same number.
        case .number(let number): return CanonicalJSON.number(number.description)
        case let other:
            throw StepFailure(
                type: .extractValue,
                message: "The correlation key of '\(active.element.id)' must be a STRING or a NUMBER, but is "
                    + "\(describe(other))"
            )
        }
    }
}

extension Substring {
    func trimmingSpaces() -> String { String(self.trimming { $0 == " " }) }
}
