import Basics
import ProcessEngine

/// Derives from events which instances of which processes have changed.
///
/// Most events name only their own row. Its owner is remembered from the event that created it. Rows that are older
/// than this tally, or were evicted, are looked up in the saved state.
struct ChangeTally {
    /// A row of the saved state or the history.
    typealias Lookup = (View, Key) throws -> ViewRow?

    /// Beyond these a round is incomplete: a million old timers that fire must not become a million queries.
    static let lookupsPerRound = 200

    /// The instance that the latest events were of. Events come in runs of one instance, and most rows are gone before
    /// their run is over: those never reach a table.
    private struct Run {
        static let keyLimit = 32

        var instance: Key?
        var kinds: ChangeKinds = []
        var rows: [Key] = []
        var variables: [Key] = []
    }

    private var run = Run()
    private var rowOwners = RecentValues<Key>()
    /// Separate from other rows, because no event reports that a variable is gone.
    private var variableOwners = RecentValues<Key>()
    private var definitions = RecentValues<Key>()
    private var names = RecentValues<ProcessName>()

    private var touched: [Key: ChangeKinds] = [:]
    private var strangers: [(view: View, key: Key, kind: ChangeKinds)] = []
    private var changedDefinitions: Set<Key> = []
    private var ended: [Key] = []
    private var lookupsLeft = 0

    mutating func note(_ event: Event) {
        switch event.number {
        case ElementEntered.number:
            if let row = event.as(ElementEntered.self)?.record { made(row.key, of: row.processInstanceKey, .element) }
        case ElementCompleted.number: gone(event.as(ElementCompleted.self)?.key, .elementInstance, .element)
        case ElementTerminated.number: gone(event.as(ElementTerminated.self)?.key, .elementInstance, .element)
        case JobCreated.number:
            if let row = event.as(JobCreated.self)?.row { made(row.key, of: row.processInstanceKey, .job) }
        case JobActivated.number:
            if let key = event.as(JobActivated.self)?.key { changed(key, of: owner(ofRow: key), .job, .job) }
        case JobChanged.number: touch(event.as(JobChanged.self)?.row.processInstanceKey, .job)
        case JobEnded.number: gone(event.as(JobEnded.self)?.key, .job, .job)
        case VariableCreated.number:
            guard let row = event.as(VariableCreated.self)?.row else { return }
            touch(row.processInstanceKey, .variable)
            run.variables.append(row.key)
        case VariableUpdated.number:
            guard let key = event.as(VariableUpdated.self)?.key else { return }
            changed(key, of: run.variables.contains(key) ? run.instance : variableOwners[key], .variable, .variable)
        case IncidentCreated.number:
            if let row = event.as(IncidentCreated.self)?.row { made(row.key, of: row.processInstanceKey, .incident) }
        case IncidentResolved.number: gone(event.as(IncidentResolved.self)?.key, .incident, .incident)
        case UserTaskCreated.number: touch(event.as(UserTaskCreated.self)?.row.processInstanceKey, .task)
        case UserTaskChanged.number: touch(event.as(UserTaskChanged.self)?.row.processInstanceKey, .task)
        case SubscriptionOpened.number: touch(event.as(SubscriptionOpened.self)?.row.processInstanceKey, .message)
        case SubscriptionCorrelated.number:
            touch(event.as(SubscriptionCorrelated.self)?.row.processInstanceKey, .message)
        default: noteOfWhole(event)
        }
    }

    /// Notes events that concern a whole instance or definition.
    private mutating func noteOfWhole(_ event: Event) {
        switch event.number {
        case InstanceCreated.number:
            guard let row = event.as(InstanceCreated.self)?.row else { return }
            definitions[row.key] = row.definitionKey
            touch(row.key, .instance)
        case InstanceEnded.number:
            guard let key = event.as(InstanceEnded.self)?.key else { return }
            ended.append(key)
            touch(key, .instance)
            run.variables.removeAll(keepingCapacity: true)
        case InstanceMigrated.number:
            guard let migration = event.as(InstanceMigrated.self) else { return }
            definitions[migration.key] = migration.definitionKey
            touch(migration.key, [.instance, .element])
        case InstanceSuspended.number: touch(event.as(InstanceSuspended.self)?.key, .instance)
        case InstanceResumed.number: touch(event.as(InstanceResumed.self)?.key, .instance)
        case BusinessIDAssigned.number: touch(event.as(BusinessIDAssigned.self)?.key, .instance)
        case InstanceDeleted.number: touch(event.as(InstanceDeleted.self)?.row.processInstanceKey, .instance)
        case DefinitionAdded.number:
            guard let row = event.as(DefinitionAdded.self)?.row else { return }
            names[row.key] = ProcessName(tenantID: row.tenantID, processID: row.processID)
            changedDefinitions.insert(row.key)
        case DefinitionDeleted.number:
            if let key = event.as(DefinitionDeleted.self)?.key { changedDefinitions.insert(key) }
        default: break
        }
    }

    private mutating func touch(_ instance: Key?, _ kinds: ChangeKinds) {
        guard let instance else { return }
        if instance != run.instance || run.rows.count + run.variables.count >= Run.keyLimit { endRun() }
        run.instance = instance
        run.kinds.formUnion(kinds)
    }

    private mutating func endRun() {
        guard let instance = run.instance else { return }
        touched[instance, default: []].formUnion(run.kinds)
        for row in run.rows { rowOwners[row] = instance }
        for variable in run.variables { variableOwners[variable] = instance }
        (run.instance, run.kinds) = (nil, [])
        run.rows.removeAll(keepingCapacity: true)
        run.variables.removeAll(keepingCapacity: true)
    }

    private func owner(ofRow row: Key) -> Key? { run.rows.contains(row) ? run.instance : rowOwners[row] }

    private mutating func made(_ row: Key, of instance: Key, _ kind: ChangeKinds) {
        touch(instance, kind)
        run.rows.append(row)
    }

    private mutating func changed(_ row: Key, of instance: Key?, _ view: View, _ kind: ChangeKinds) {
        // One more than can be looked up, so that the round is known to be incomplete.
        if instance == nil, strangers.count <= Self.lookupsPerRound { strangers.append((view, row, kind)) }
        touch(instance, kind)
    }

    private mutating func gone(_ row: Key?, _ view: View, _ kind: ChangeKinds) {
        guard let row else { return }
        guard let place = run.rows.lastIndex(of: row) else {
            return changed(row, of: rowOwners.remove(row), view, kind)
        }
        run.rows.remove(at: place)
        run.kinds.formUnion(kind)
    }

    // MARK: Rounds

    /// Discards a round whose events were read only to learn the owners of rows.
    mutating func dropRound() {
        endRun()
        for key in ended { _ = definitions.remove(key) }
        (touched, strangers, changedDefinitions, ended) = ([:], [], [], [])
    }

    /// Puts what was noted since the last round into this one.
    mutating func fill(_ round: inout ChangeRound, lookup: Lookup) throws {
        defer { dropRound() }
        lookupsLeft = Self.lookupsPerRound
        for (view, key, kind) in strangers {
            let instance = try row(view, key, lookup).flatMap { Self.key("processInstanceKey", $0, view) }
            if instance == nil { round.isComplete = false }
            touch(instance, kind)
        }
        endRun()
        // Few definitions have many instances, and a number is compared faster than two names.
        var byDefinition: [Key: [Key: ChangeKinds]] = [:]
        for (instance, kinds) in touched {
            guard let definition = try definition(of: instance, lookup) else {
                round.isComplete = false
                continue
            }
            byDefinition[definition, default: [:]][instance] = kinds
        }
        // Every group gets every definition, and searches read the first one's.
        let versions = round.group == EngineGroups.instances ? changedDefinitions : []
        for definition in versions.union(byDefinition.keys) {
            guard let name = try name(of: definition, lookup) else {
                round.isComplete = false
                continue
            }
            if versions.contains(definition) { round.processes[name, default: .init()].hasOtherVersions = true }
            round.processes[name, default: .init()].add(byDefinition[definition] ?? [:])
        }
    }

    private mutating func definition(of instance: Key, _ lookup: Lookup) throws -> Key? {
        if let known = definitions[instance] { return known }
        guard let row = try row(.processInstance, instance, lookup),
            let definition = Self.key("processDefinitionKey", row, .processInstance)
        else { return nil }
        definitions[instance] = definition
        names[definition] = Self.name(row, .processInstance)
        return definition
    }

    private mutating func name(of definition: Key, _ lookup: Lookup) throws -> ProcessName? {
        if let known = names[definition] { return known }
        let name = try row(.processDefinition, definition, lookup).flatMap { Self.name($0, .processDefinition) }
        names[definition] = name
        return name
    }

    private mutating func row(_ view: View, _ key: Key, _ lookup: Lookup) throws -> ViewRow? {
        guard lookupsLeft > 0 else { return nil }
        lookupsLeft -= 1
        return try lookup(view, key)
    }

    private static func key(_ field: String, _ row: ViewRow, _ view: View) -> Key? {
        if case .integer(let number) = row.values[view.position(field)] { Key(number) } else { nil }
    }

    private static func name(_ row: ViewRow, _ view: View) -> ProcessName? {
        guard case .text(let tenant) = row.values[view.position("tenantId")],
            case .text(let process) = row.values[view.position("processDefinitionId")]
        else { return nil }
        return ProcessName(tenantID: tenant, processID: process)
    }
}

/// Values by key, of which the older half is forgotten when there are too many.
private struct RecentValues<Value> {
    private static var halfLimit: Int { 100_000 }

    private var newer: [Key: Value] = [:]
    private var older: [Key: Value] = [:]

    subscript(key: Key) -> Value? {
        get { newer[key] ?? older[key] }
        set {
            if newer.count >= Self.halfLimit { (older, newer) = (newer, [:]) }
            newer[key] = newValue
        }
    }

    mutating func remove(_ key: Key) -> Value? { newer.removeValue(forKey: key) ?? older.removeValue(forKey: key) }
}
