import BPMNModel
import FEEL
import JSON
import Records

/// What a model's `thalweg:authorization` can allow.
enum InstanceAction {
    case start
    case variables([String])
    case repeatNode, rewind, rebind, terminate, modify
    case nodes([String])
    case flow

    /// As in the attribute `allow`.
    fileprivate var word: String {
        switch self {
        case .start: "start"
        case .variables: "variables"
        case .repeatNode: "repeat"
        case .rewind: "rewind"
        case .rebind: "rebind"
        case .terminate: "terminate"
        case .modify: "modify"
        case .nodes: "nodes"
        case .flow: "flow"
        }
    }

    fileprivate var ruleKind: String {
        switch self {
        case .start: "authorizedInitiators"
        case .variables, .repeatNode, .rewind, .rebind, .terminate, .modify: "authorizedStateModifiers"
        case .nodes: "authorizedNodeModificators"
        case .flow: "authorizedFlowModificators"
        }
    }

    /// Whether it can end a call activity, and with it the instance that this has called.
    fileprivate var canEndCalls: Bool {
        switch self {
        case .start, .variables: false
        case .repeatNode, .rewind, .rebind, .terminate, .modify, .nodes, .flow: true
        }
    }

    /// Each variable and node may be allowed by another rule.
    fileprivate var objects: [String?] {
        switch self {
        case .variables(let names), .nodes(let names): names
        default: [nil]
        }
    }

    fileprivate func phrase(_ object: String?) -> String {
        let name = (object ?? "").prefix(200)
        return switch self {
        case .start: "start this process"
        case .variables: "set the variable '\(name)'"
        case .repeatNode: "repeat a node"
        case .rebind: "bind another provider"
        case .rewind, .terminate, .modify: "\(word) this instance"
        case .nodes: "change the node '\(name)'"
        case .flow: "change the flow"
        }
    }
}

/// One child of `thalweg:authorization`.
private struct PermissionRule {
    /// Its id, or else its kind and position.
    let name: String
    let element: ExtensionElement

    func names(_ access: Access) -> Bool {
        element.names("who").contains { who in
            let name = String(who.drop { $0 != ":" }.dropFirst())
            return switch who.prefix(while: { $0 != ":" }) {
            case "user": access.isUser(name)
            case "client": access.subject.hasSameBytes(as: who)
            case "group": access.isInGroup(name)
            case "role": access.roles.contains { $0.hasSameBytes(as: name) }
            default: who == "*"
            }
        }
    }

    var condition: String? {
        if case .feel(let source)? = element.expression("when") { source } else { nil }
    }

    func covers(_ action: InstanceAction, _ object: String?) -> Bool {
        // A rule that lists variables and no actions is about those variables alone.
        let actions = element["allow"] == nil && element["variables"] != nil ? ["variables"] : element.names("allow")
        guard actions.isEmpty || actions.contains(action.word) else { return false }
        guard let object, element[action.word] != nil else { return true }
        return element.names(action.word).contains { $0.hasSameBytes(as: object) }
    }
}

extension ProcessModel {
    fileprivate var authorization: ExtensionElement? { elements[0][extension: "authorization"] }
}

extension [MappingInstruction] {
    fileprivate var renamed: [String] { filter { !$0.sourceID.hasSameBytes(as: $0.targetID) }.map(\.sourceID) }
}

/// Checks a caller against the authorization rules of an instance's model, which depend on its state. They are checked
/// in the transaction that makes the change, in addition to the caller's ordinary permissions.
struct InstanceAuthorization: EnginePart, EmitsEvents, UsesTransaction, UsesChangeCache, UsesExpressions, UsesInstances,
    UsesMappings, UsesPlacements, UsesSensitiveValues
{
    let core: Core<Self>

    struct Memory {
        /// The elements whose called instances the caller may end. Nil unless the caller is restricted.
        fileprivate var checkedForCalls: Set<Key>?
    }

    /// Nil for administrators, on a server without login, and for what running instances do through a node's runner.
    private var restrictedCaller: Access? {
        transaction.access.flatMap { $0.isAdministrator || $0.subject == "node:runner" ? nil : $0 }
    }

    /// Records the decision if it allows the actions.
    ///
    /// - Throws: a rejection that names the rule.
    func authorize(_ actions: InstanceAction..., on instance: InstanceContext) throws {
        try authorize(actions, on: instance)
    }

    /// The same by the key of an instance or of one of its elements. The command itself refuses an unknown key.
    func authorize(_ actions: [InstanceAction], at key: Key) throws {
        guard restrictedCaller != nil, let element = try state.elementInstance(key),
            let record = try state.processInstance(element.processInstanceKey), record.state == .active
        else { return }
        // Not `instance(_:)`: a quarantined instance can still be cancelled.
        try authorize(actions, on: InstanceContext(record: record, process: try process(record.definitionKey)))
    }

    /// - Parameter isAdHoc: whether the caller has supplied the target, which then must not add rules either.
    func authorize(_ change: CheckedChange, _ options: ChangeOptions, isAdHoc: Bool) throws {
        let left = options.mappings.renamed + options.dropped
        try authorizeChange(of: change.instance, to: change.target, leaving: left, isAdHoc: isAdHoc)
    }

    func authorizeMigration(of key: Key, to definition: Key, _ mappings: [MappingInstruction]) throws {
        guard restrictedCaller != nil, try state.processInstance(key)?.state == .active,
            try state.definition(definition) != nil
        else { return }
        let target = try process(definition)
        try authorizeChange(of: try instance(key), to: target, leaving: mappings.renamed, isAdHoc: false)
    }

    /// Start instructions skip steps, as a modification does, and runtime instructions cancel the instance.
    func authorize(_ creation: Command.CreateInstance, of instance: InstanceContext) throws {
        var actions = [InstanceAction.start]
        if !creation.startElementIDs.isEmpty { actions.append(.modify) }
        if !creation.lastElementIDs.isEmpty { actions.append(.terminate) }
        try authorize(actions, on: instance)
    }

    /// For instances that start later on the caller's behalf. A rule counts only if its condition can be decided now.
    ///
    /// - Parameters:
    ///   - unknown: the variables that are added only at each start.
    ///   - cancels: whether running instances will be cancelled, too.
    func authorize(planned creation: Command.CreateInstance, unknown: Set<String>, cancels: Bool) throws {
        guard let access = restrictedCaller else { return }
        let process = try process(instances.wantedDefinition(creation.definition, tenantID: creation.tenantID).key)
        guard let authorization = process.model.authorization else { return }
        var variables = creation.variables
        // An input may be among the unknown ones. Invalid inputs fail each start anyway.
        let zone = expressions.zoneOfRun(creation)
        do {
            variables = try mappings.withInputs(variables, of: process, named: [], runZone: zone)
        } catch is StepFailure {}
        let facts = InstanceFacts(starting: process, with: variables, in: self)
        _ = try Self.allowing(.start, by: authorization, for: access, facts) { source in
            try !changeCache.condition(source).mentions(unknown) && facts.holds(source)
        }
        if cancels { _ = try Self.allowing(.terminate, by: authorization, for: access, facts) { _ in false } }
    }

    /// Before an element ends because a caller steers its instance: the instances that have been called from within it
    /// end too, so their own rules must allow that. All are checked now, because they may end in a later transaction.
    func authorizeEnd(ofCallsIn record: ElementInstanceRecord, root: Key) throws {
        guard memory.authorization.checkedForCalls?.contains(record.key) == false,
            try !state.rows(ProcessInstanceRecord.self).scan(ProcessInstanceRecord.root, [.key(root)], limit: 1).isEmpty
        else { return }
        var open = [record]
        while let next = open.popLast() {
            guard next.state != .terminating, memory.authorization.checkedForCalls?.insert(next.key).inserted == true
            else { continue }
            if next.activeChildren > 0 { open += try state.activeChildren(scope: next.key, after: nil, limit: .max) }
            guard next.kind == .callActivity || next.kind == .serviceTask, let called = next.waitsFor,
                try state.processInstance(called)?.state == .active, let process = try state.elementInstance(called)
            else { continue }
            do {
                try authorize([.terminate], at: called)
            } catch let denial as Rejection where denial.code == .forbidden {
                throw Rejection(
                    .forbidden,
                    "\(denial.reason). That is the called instance \(called), which would end too"
                )
            }
            open.append(process)
        }
    }

    func authorize(_ modification: Command.ModifyInstance) throws {
        let names = modification.document?.entries.map(\.name) ?? []
        try authorize([.modify, .variables(names)], at: modification.key)
    }

    /// For an item of a batch operation, or its dry run.
    func authorize(_ operation: Command.CreateBatchOperation, item: Key) throws {
        switch operation.kind {
        case .cancel: try authorize([.terminate], at: item)
        case .modify: try authorize([.modify], at: item)
        case .migrate: try authorizeMigration(of: item, to: operation.definitionKey ?? Key(0), operation.mappings)
        case .resolveIncident, .delete, .suspend, .resume: break
        }
    }

    /// - Parameter left: elements whose tokens are moved or dropped: a modification, if the target still has one.
    private func authorizeChange(
        of instance: InstanceContext,
        to target: CompiledProcess,
        leaving left: [String],
        isAdHoc: Bool
    ) throws {
        guard let access = restrictedCaller else { return }
        try protectApprovals(of: instance, from: access)
        let rules = instance.process.model.authorization
        if isAdHoc || rules != nil, rules != target.model.authorization {
            throw Rejection(
                .forbidden,
                "DENIED: '\(access.subject)' may not change the authorization rules of an instance. Use a model with "
                    + "the same thalweg:authorization, or ask an administrator"
            )
        }
        // Without rules of its own, it may still have called instances that have some.
        guard rules != nil else { return try authorize(.flow, on: instance) }
        let edits = ModelEdits(from: instance.process.model, to: target.model)
        var actions = [InstanceAction.nodes(edits.nodes)]
        if edits.changesFlow { actions.append(.flow) }
        if left.contains(where: { target.model.index(of: $0) != nil }) { actions.append(.modify) }
        try authorize(actions, on: instance)
    }

    private func authorize(_ actions: [InstanceAction], on instance: InstanceContext) throws {
        guard let access = restrictedCaller else { return }
        if memory.authorization.checkedForCalls == nil, actions.contains(where: \.canEndCalls) {
            memory.authorization.checkedForCalls = []
        }
        for case .variables(let names) in actions { try protectResults(names, of: instance, from: access) }
        guard let authorization = instance.process.model.authorization else { return }
        var decisions: [AuthorizationDecisionRecord] = []
        for action in actions where !action.objects.isEmpty {
            let facts = InstanceFacts(of: instance, in: self)
            var decision = AuthorizationDecisionRecord(processInstanceKey: instance.key, time: now)
            (decision.actorID, decision.action) = (access.subject, action.word)
            decision.rules = try Self.allowing(action, by: authorization, for: access, facts, isTrue: facts.holds)
            decision.facts = facts.json
            decisions.append(decision)
        }
        for var decision in decisions {
            decision.key = newKey()
            try emit(AuthorizationDecided(decision))
        }
    }

    /// Setting a bundle's own variable replaces a step's result, so it takes the permission to modify the run.
    private func protectResults(_ names: [String], of instance: InstanceContext, from access: Access) throws {
        guard let name = names.first(where: instance.process.reservedVariables.contains),
            !access.allows(.modifyInstance, on: instance.process.definition.processID)
        else { return }
        throw access.refusal("the permission \(Permission.modifyInstance) to set '\(name)', which the bundle computes")
    }

    /// The names of the rules that together allow an action.
    private static func allowing(
        _ action: InstanceAction,
        by authorization: ExtensionElement,
        for access: Access,
        _ facts: InstanceFacts,
        isTrue: (_ condition: String) throws -> Bool
    ) throws -> [String] {
        let rules = authorization.children(action.ruleKind).enumerated().map { place, element in
            PermissionRule(name: element["id"] ?? "\(action.ruleKind)[\(place + 1)]", element: element)
        }
        let own = rules.indices.filter { rules[$0].names(access) }
        var verdicts: [Int: Bool] = [:]
        func holds(_ place: Int) throws -> Bool {
            if let known = verdicts[place] { return known }
            let verdict = try rules[place].condition.map(isTrue) ?? true
            verdicts[place] = verdict
            return verdict
        }
        var used: Set<Int> = []
        for object in action.objects {
            let fitting = own.filter { rules[$0].covers(action, object) }
            if let place = try fitting.first(where: holds) {
                used.insert(place)
                continue
            }
            let why = explanation(rules, own: own, fitting: fitting, kind: action.ruleKind)
            // It goes into the audit log, so it has no value of a variable.
            let active = facts.active.map { " (active: \($0.prefix(20).joined(separator: ", ")))" } ?? ""
            throw Rejection(.forbidden, "DENIED: '\(access.subject)' may not \(action.phrase(object)): \(why)\(active)")
        }
        return used.sorted().map { rules[$0].name }
    }

    private static func explanation(_ rules: [PermissionRule], own: [Int], fitting: [Int], kind: String) -> String {
        guard !rules.isEmpty else { return "the model has no \(kind) rule" }
        let places = !fitting.isEmpty ? fitting : !own.isEmpty ? own : Array(rules.indices)
        return places.prefix(5).map { place in
            let rule = rules[place]
            if !fitting.isEmpty {
                let condition = (rule.element["when"] ?? "").dropFirst().trimmingSpaces()
                return "rule '\(rule.name)' requires \(condition.prefix(200))"
            }
            guard own.isEmpty else { return "rule '\(rule.name)' does not cover that" }
            return "rule '\(rule.name)' is for \((rule.element["who"] ?? "").prefix(200))"
        }.joined(separator: "; ")
    }
}

extension InstanceFacts {
    private static let valueLimit = 1_000

    fileprivate func holds(_ condition: String) throws -> Bool { try evaluate(condition).value == .boolean(true) }

    /// What the conditions have read. Large values are left out.
    fileprivate var json: [UInt8] {
        var writer = JSONWriter()
        writer.beginObject()
        for (name, ids) in [("active", active), ("completed", completed)] {
            guard let ids else { continue }
            writer.stringsMember(name, ids.prefix(Self.valueLimit))
        }
        writer.key("variables")
        writer.beginObject()
        for entry in variablesRead.entries {
            let value = VariableConversion.json(of: entry.value)
            writer.key(entry.key)
            if value.count <= Self.valueLimit { writer.raw(value) } else { writer.string("…") }
        }
        writer.endObject()
        writer.endObject()
        return writer.bytes
    }
}
