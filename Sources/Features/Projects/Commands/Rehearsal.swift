import BPMNModel
import Basics
import Changes
import CommandLineClient
import Foundation
import JSON
import JSONSchema
import Objects
import ProcessEngine
import ProcessesFeature
import Records
import Runners
import Schedules
import StateMachine
import StateStore
import Subscriptions
import TimeZones

/// Finds what the server would refuse before anything is changed. It executes the plan's commands with the server's own
/// code, on a state in memory that has what they can refer to. The server checks the rest without saving it.
struct Rehearsal {
    /// What could not be checked, and why.
    private(set) var gaps: [String] = []
    private(set) var missing: MissingPermissions
    private let plan: Plan
    private let tenant: Tenant
    private let state: SQLiteState
    private let memory: MemoryMachine
    private let now = GroupTime(Int64(Date().timeIntervalSince1970 * 1_000))

    init(_ plan: Plan, missing: MissingPermissions) throws {
        self.plan = plan
        self.missing = missing
        tenant = plan.inventory.tenant
        let catalogue = Catalogue([
            .processEngine, .changes, .services, .clusterState, .schedules, .objects, .runners, .subscriptions,
        ])
        let engine = EngineEnvironment(modelReader: bpmnModelReader, timeZoneRules: SystemTimeZones())
        var environment = ModuleEnvironment()
        environment[EngineEnvironment.self] = engine
        state = try SQLiteState.inMemory(schema: Schema(catalogue))
        let machine = GroupMachine(group: EngineGroups.instances, catalogue: catalogue, environment: environment)
        // Its keys are above those that are copied from the server.
        memory = try MemoryMachine(machine, on: state, keyCounter: 1 << 48)
    }

    /// - Throws: the first refusal.
    mutating func run() async throws {
        try await copyTenant()
        var isDeployed = false
        for change in plan.changes {
            var subject = "the \(change.id)"
            do {
                switch change.work {
                case .deploy where !exchange(&isDeployed, with: true):
                    subject = "the deployment"
                    try deploy()
                case .save(let setting, let current): try await save(setting, isNew: current == nil)
                default: break
                }
            } catch let rejection as Rejection {
                throw ClientFailure.refused("Nothing was changed, because \(subject) is refused: \(rejection.reason)")
            } catch let fault as ExecutionFault {
                throw ClientFailure.refused("Nothing was changed, because \(subject) fails: \(fault)")
            }
        }
    }

    private mutating func deploy() throws {
        let resources = plan.contents.resources.map(\.stored)
        let limit = Command.Deploy.resourceLimit
        guard resources.count <= limit else {
            throw Rejection(.invalidArgument, "A project can have \(limit) resources, not \(resources.count). Split it")
        }
        try send(.deploy(resources: resources, tenantID: tenant.id))
    }

    private mutating func save(_ setting: Setting, isNew: Bool) async throws {
        if setting.kind == .connection || setting.kind == .subscription {
            let secrets = Secrets(of: setting)
            if secrets.missing.isEmpty, let gap = try await tenant.check(secrets.filledIn) {
                gaps.append("the \(setting.id) is not fully checked: \(gap.reason)")
                if gap.isForbidden, setting.kind == .subscription { missing.add(gap.reason, for: "the \(setting.id)") }
            }
        }
        let saving = command(saving: setting, isNew: isNew)
        if let saving { missing.check("the \(setting.id)") { [state] in try saving.content.authorize($0, in: state) } }
        if setting.kind == .schedule, let name = try await hiddenConnection(of: setting) {
            gaps.append("the \(setting.id) is not checked, since its connection \(name) cannot be looked up")
            return try mirror(setting)
        }
        if let saving { try send(saving) }
    }

    /// A search leaves out what the caller may not list, so a connection that is not found may exist.
    private func hiddenConnection(of schedule: Setting) async throws -> String? {
        let triggers = schedule.definition.objectValue?.members.filter { $0.key != "variables" } ?? []
        guard let name = triggers.lazy.compactMap({ $0.value.member("connection")?.stringValue }).first,
            ConnectionRecord.isName(name), try state.connection(name, tenantID: tenant.id) == nil
        else { return nil }
        let probe = Setting(kind: .connection, name: name, definition: JSONFields(texts: ["type": "plain"]).value)
        return try await tenant.check(probe) == nil ? nil : name
    }

    private func command(saving setting: Setting, isNew: Bool) -> Command? {
        let definition = setting.definition
        let address = ScheduleAddress(setting.name, tenantID: tenant.id)
        func texts(_ key: String) -> [String] { definition.member(key)?.arrayValue?.compactMap(\.stringValue) ?? [] }
        switch setting.kind {
        case .schedule: return Command(SaveSchedule(address, definition: definition.serialized()))
        case .calendar: return Command(ChangeCalendar(address, definition: definition.serialized()))
        case .variable: return .changeSetting(isNew ? .create : .update, .variable(variable(setting)))
        case .subscription:
            let target = SubscriptionAddress(setting.name, tenantID: tenant.id)
            return Command(SaveSubscription(target, SubscriptionSettings(), cursor: ""))
        case .connection:
            var row = ConnectionRecord.blank
            row.name = setting.name
            row.tenantID = tenant.id
            row.type = definition.text("type")
            row.processes = texts("processes")
            return Command(SaveConnection(row))
        case .collection:
            var row = CollectionRecord.blank
            row.name = setting.name
            row.tenantID = tenant.id
            row.indexes = texts("indexes")
            row.keepVersions = definition.member("keepVersions")?.int64Value ?? row.keepVersions
            row.timeToLive = definition.member("timeToLive")?.int64Value
            row.type = definition.member("type")?.stringValue
            return Command(SaveCollection(row))
        case .connectionLimit, .jobTypeLimit: return nil
        }
    }

    private func variable(_ setting: Setting) -> ClusterVariableRecord {
        ClusterVariableRecord(
            name: setting.name,
            tenantID: tenant.id,
            value: setting.definition.serialized(),
            metadata: Array("{}".utf8)
        )
    }

    // MARK: The state

    private mutating func copyTenant() async throws {
        for item in plan.inventory.items {
            for version in item.versions { try await mirror(version, of: item.id) }
        }
        let kinds = Set(plan.changes.filter(\.changesTenant).map(\.id.kind))
        var needed: [SettingKind] = kinds.contains(SettingKind.variable.rawValue) ? [.variable] : []
        if kinds.contains(SettingKind.schedule.rawValue) { needed += [.connection, .calendar, .schedule] }
        for kind in needed {
            for setting in try await plan.inventory.settings(kind) { try mirror(setting) }
        }
    }

    /// Of a process, only that it exists.
    private func mirror(_ version: DeployedItem.Version, of id: ItemID) async throws {
        let key = Key(Int64(version.key) ?? 0)
        let number = Int32(clamping: version.number)
        if id.kind == ItemID.process {
            let row = DefinitionRecord(key: key, processID: id.name, version: number, tenantID: tenant.id)
            return try state.rows(DefinitionRecord.self).put(row)
        }
        guard id.kind == ItemID.file, TypeName(fileName: id.name) != nil else { return }
        var file = FileVersionRecord.blank
        file.key = key
        file.resourceID = id.name
        file.name = version.fileName
        file.version = number
        file.tenantID = tenant.id
        file.imports = version.imports
        var resource = ResourceRecord.blank
        resource.key = key
        resource.content = try await plan.inventory.content(version.key, kind: id.kind)
        try state.rows(FileVersionRecord.self).put(file)
        try state.rows(ResourceRecord.self).put(resource)
    }

    private mutating func mirror(_ setting: Setting) throws {
        memory.keyCounter += 1
        let key = Key(group: EngineGroups.instances, counter: memory.keyCounter)
        switch setting.kind {
        case .schedule:
            let address = ScheduleAddress(setting.name, tenantID: tenant.id)
            let row = DefinitionCheck.standIn(setting.definition.serialized(), at: address, key: key)
            try state.rows(ScheduleRecord.self).put(row)
        case .variable:
            var row = variable(setting)
            row.key = key
            try state.rows(ClusterVariableRecord.self).put(row)
        default: if let command = command(saving: setting, isNew: true) { try send(command) }
        }
    }

    private func send(_ command: Command) throws { try memory.send(command, at: now) }
}
