import BPMNModel
import FEEL
import Records

/// A FEEL condition over a running instance. Besides the process variables it can call `active("id")`,
/// `completed("id")`, `inRegion("id")` and `actor()`.
struct InstanceCondition {
    let expression: FEELExpression
    /// The functions that it calls. A variable may have the same name as one that it does not call.
    let functions: Set<String>
    /// The engine's names that it uses inside a filter, where FEEL lets an entry of the items hide any name.
    let namesInFilters: Set<String>

    init(_ source: String) throws(FEELSyntaxError) {
        expression = try FEELExpression(source)
        let known: Set<String> = ["active", "completed", "inRegion", "actor"]
        functions = Self.words(before: "(", in: source[...]).intersection(known)
        let filters = source[..<(source.lastIndex(of: "]") ?? source.startIndex)].drop { $0 != "[" }
        namesInFilters = Self.words(before: "(", in: filters).intersection(known)
            .union(
                Self.words(before: ".", in: filters).intersection([InstanceFacts.allName, ClusterVariableCache.name])
            )
    }

    /// Whether it may read one of these variables, by its name or through `input`.
    func mentions(_ names: Set<String>) -> Bool {
        expression.source.split { !Self.isInWord($0) }.contains { names.contains(String($0)) }
    }

    private static func isInWord(_ character: Character) -> Bool {
        character.isLetter || character.isNumber || character == "_"
    }

    private static func words(before sign: Character, in text: Substring) -> Set<String> {
        let words = text.split(separator: sign, omittingEmptySubsequences: false).dropLast().map { before in
            String(before.reversed().drop { $0.isWhitespace }.prefix(while: isInWord).reversed())
        }
        return Set(words)
    }
}

/// What conditions read of one instance. It remembers what they asked for. No variable changes the meaning of `input`,
/// `camunda` or a function, because whoever is checked may have supplied it.
final class InstanceFacts: FEELScope {
    static let allName = "input"

    private let authorization: InstanceAuthorization
    private let process: CompiledProcess
    private var model: ProcessModel { process.model }
    private let instance: Key
    /// The first variables of an instance that does not exist yet.
    private let planned: VariableDocument?
    private let variables: VariableLookup
    private var condition: InstanceCondition?
    private var hiddenName: String?
    private var failure: (any Error)?
    private(set) var active: [String]?
    private(set) var completed: [String]?
    private(set) var variablesRead = FEELContext()

    convenience init(of instance: InstanceContext, in authorization: InstanceAuthorization) {
        self.init(instance.process, instance: instance.key, planned: nil, authorization)
    }

    convenience init(
        starting process: CompiledProcess,
        with variables: VariableDocument,
        in authorization: InstanceAuthorization
    ) {
        self.init(process, instance: Key(0), planned: variables, authorization)
    }

    private init(
        _ process: CompiledProcess,
        instance: Key,
        planned: VariableDocument?,
        _ authorization: InstanceAuthorization
    ) {
        (self.authorization, self.process, self.instance, self.planned) = (
            authorization, process, instance, planned
        )
        variables = VariableLookup(
            expressions: authorization.expressions,
            chain: [instance],
            instance: instance,
            tenantID: process.definition.tenantID,
            overlay: [:]
        )
    }

    /// A condition that exceeds a limit has the value null.
    func evaluate(_ source: String) throws -> (value: FEELValue, warning: String?) {
        let condition = try authorization.changeCache.condition(source)
        (self.condition, hiddenName) = (condition, nil)
        var environment = authorization.expressions.expressionEnvironment(condition.expression.usesRandomness)
        if condition.functions.contains("actor"), let access = authorization.transaction.access, access.hasOtherNames {
            environment.alias = FEELAlias(access.subject) { access.isNamed($0) }
        }
        let result: FEELResult
        do {
            result = try condition.expression.evaluate(self, environment: environment)
        } catch {
            authorization.charge(expressionSteps: authorization.environment.limits.expressionSteps)
            return (.null, "\(error)")
        }
        authorization.charge(expressionSteps: result.steps)
        if let failure = failure ?? variables.failure { throw failure }
        if let hiddenName {
            return (.null, "A variable has an entry '\(hiddenName)', which hides that name in a filter")
        }
        return (result.value, result.warnings.first)
    }

    func value(of name: String) -> FEELValue? {
        do {
            if condition?.functions.contains(name) == true { return .function(try function(name)) }
            let value: FEELValue?
            switch name {
            case ClusterVariableCache.name: value = try variables.clusterVariables()
            case Self.allName: value = .context(FEELContext(try allVariables().map { ($0.name, try read($0.value)) }))
            default: value = try variable(name)
            }
            variablesRead[name] = try isHidden(name) ? .string(ValueMask.text) : value ?? .null
            return value
        } catch {
            failure = error
            return nil
        }
    }

    func function(named name: String) -> FEELFunction? { variables.function(named: name) }

    /// For a client's own conditions, which must not confirm a hidden value.
    func maskVariables() { variables.isMasked = true }

    private func isHidden(_ name: String) throws -> Bool {
        let rule = authorization.sensitiveValues
        return try (name == Self.allName ? allVariables().map(\.name) : [name]).contains {
            try rule.hides($0, in: process) || rule.hiddenRow($0, chain: [instance], instance: instance) != nil
        }
    }

    private func variable(_ name: String) throws -> FEELValue? {
        if let planned {
            return try planned.entries.first { $0.name.hasSameBytes(as: name) }.map { try read($0.value) }
        }
        let value = variables.value(of: name)
        if let value { noteHiddenName(in: value) }
        return value
    }

    private func allVariables() throws -> [VariableDocument.Entry] {
        if let planned { return planned.entries }
        return try authorization.state.variables(scope: instance, processInstance: instance)
            .map { VariableDocument.Entry(name: $0.name, value: variables.isMasked ? $0.shownValue : $0.value) }
    }

    private func read(_ json: [UInt8]) throws -> FEELValue {
        let value = try VariableConversion.value(of: json)
        noteHiddenName(in: value)
        return value
    }

    private func noteHiddenName(in value: FEELValue) {
        guard let names = condition?.namesInFilters, !names.isEmpty else { return }
        var open = [value]
        while hiddenName == nil, let next = open.popLast() {
            if case .list(let items) = next { open += items }
            guard case .context(let context) = next else { continue }
            hiddenName = context.entries.first { names.contains($0.key) }?.key
            open += context.entries.map(\.value)
        }
    }

    private func function(_ name: String) throws -> FEELFunction {
        guard name != "actor" else {
            let subject = authorization.transaction.access?.subject
            return FEELFunction(parameters: []) { _, _ in subject.map { .string($0) } ?? .null }
        }
        let ids = Set(try name == "completed" ? completedIDs() : activeIDs())
        let model = model
        return FEELFunction(parameters: [FEELParameter(name: "id", type: .string)]) { evaluation, arguments in
            guard case .string(let id)? = arguments.first else { return .null }
            // Null, so that a misspelt id does not make `not(active(id))` true.
            guard model.index(of: id) != nil else {
                evaluation.warn("Process '\(model.id)' has no element '\(id.prefix(200))'")
                return .null
            }
            return .boolean(ids.contains(id))
        }
    }

    private func activeIDs() throws -> [String] {
        if let active { return active }
        let records = try authorization.placements.activeElements(of: instance).records.dropFirst()
        authorization.charge(expressionSteps: records.count)
        let ids = Set(records.filter { $0.state != .terminating }.map(\.elementID)).sorted()
        active = ids
        return ids
    }

    private func completedIDs() throws -> [String] {
        if let completed { return completed }
        let records = try authorization.placements.recentElements(of: instance)
        authorization.charge(expressionSteps: records.count)
        let ids = Set(records.filter { $0.state == .completed }.map(\.elementID)).sorted()
        completed = ids
        return ids
    }
}

/// The engine's cache for changes of running instances.
final class ChangeCache {
    private static let conditionLimit = 256
    private var conditions: [TextID: InstanceCondition] = [:]
    /// False while the group has no `ReentryRecord`, which spares all instances the look-up. Nil until first needed.
    var mayHaveReentries: Bool?

    /// - Throws: a rejection for text that is no expression.
    func condition(_ source: String) throws -> InstanceCondition {
        if let known = conditions[TextID(source)] { return known }
        if conditions.count >= Self.conditionLimit { conditions.removeAll() }
        do {
            let condition = try InstanceCondition(source)
            conditions[TextID(source)] = condition
            return condition
        } catch {
            throw Rejection(.invalidArgument, "The condition '\(source.prefix(200))' is not valid FEEL: \(error)")
        }
    }
}
