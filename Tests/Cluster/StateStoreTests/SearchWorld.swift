import Basics
import Foundation
import ProcessEngine
import SQLite
import StateStore
import TestCatalogue

/// A live state and a history in a temporary folder, filled at random, and in memory what every view has to show of it.
final class SearchWorld {
    struct Row: Hashable {
        var row: ViewRow
        var instance: Int64
        var tags: [String]
    }

    let folder: String
    let live: StateFile
    let database: Database
    private(set) var rows: [View: [Row]] = [:]
    /// Ended instances that are still in the live state.
    private(set) var finished: [Int64] = []
    var generator: SplitMix64
    private(set) var lastKey: Int64
    private(set) var time: Int64 = 1_000_000
    private var definitions: [Definition] = []
    private var inserts: [String: Statement] = [:]

    struct Definition {
        var key: Int64
        var processID: String
        var version: Int64
        var name: String?
        var versionTag: String?
    }

    /// Texts that go wrong where somebody forgot to escape, to compare bytes, or to think of case.
    static let texts = [
        "", "a", "A", "ab", "aB", "ab*c", "a?c", "a[b]c", "a\\b", "[", "]", "100%", "_x", "ä", "é", "e\u{301}", "🙂",
        "' OR 1=1 --", "\"", "z",
    ]

    /// - Parameter group: gives out the keys.
    init(seed: UInt64, group: Int64 = 1) throws {
        self.lastKey = group << 51
        self.generator = SplitMix64(seed: seed)
        self.folder = NSTemporaryDirectory() + "search-" + UUID().uuidString
        try FileManager.default.createDirectory(atPath: self.folder, withIntermediateDirectories: true)
        self.live = StateFile(path: self.folder + "/state.db")
        self.database = try Database(path: self.live.path, options: DatabaseOptions(synchronous: .off))
        for statement in Schema.installed.statements { try self.database.execute(statement) }
        try self.database.execute("PRAGMA application_id=\(Schema.applicationID)")
        try self.database.execute("PRAGMA user_version=\(Schema.installed.level)")
        for kind in EngineRecords.views { self.rows[kind] = [] }
        try self.addDefinitions()
    }

    deinit { try? FileManager.default.removeItem(atPath: self.folder) }

    var historyPath: String { self.folder + "/history" }

    func insert(_ table: String, _ values: [ViewValue]) throws {
        let sql = "INSERT INTO \(table) VALUES(\(values.map { _ in "?" }.joined(separator: ",")))"
        let statement = try self.inserts[sql] ?? self.database.prepare(sql)
        self.inserts[sql] = statement
        for (index, value) in values.enumerated() {
            switch value {
            case .null: try statement.bindNull(Int32(index + 1))
            case .integer(let number): try statement.bind(Int32(index + 1), number)
            case .text(let text): try statement.bind(Int32(index + 1), text)
            }
        }
        try statement.run()
    }

    func nextKey() -> Int64 {
        self.lastKey += 1
        return self.lastKey
    }

    private func maybeText(_ percent: Int) -> ViewValue {
        self.generator.chance(percent) ? .text(self.generator.pick(Self.texts)) : .null
    }

    private func number(_ range: ClosedRange<Int64>) -> Int64 { Int64.random(in: range, using: &self.generator) }

    private func addDefinitions() throws {
        for (processID, versions, name) in [("order", 3, "Order"), ("invoice", 1, nil), ("ship*ment", 2, "Ship [x]")] {
            for version in 1...versions {
                let definition = Definition(
                    key: self.nextKey(),
                    processID: processID,
                    version: Int64(version),
                    name: name,
                    versionTag: version == 2 ? "v2" : nil
                )
                let resource = self.nextKey()
                self.definitions.append(definition)
                try self.insert(
                    "process_definition",
                    [
                        .integer(definition.key), .text(processID), .integer(definition.version), .text("<default>"),
                        .of(name), .of(definition.versionTag), .integer(resource), .text(processID + ".bpmn"),
                        .integer(0), .integer(resource), .integer(self.time), .null,
                    ]
                )
                try self.database.execute("INSERT INTO resource VALUES(\(resource), 'x', x'3C\(version)0')")
                let row: [ViewValue] = [
                    .integer(definition.key), .text(processID), .of(name), .text(processID + ".bpmn"),
                    .integer(definition.version), .of(definition.versionTag), .text("<default>"), .integer(0),
                    .integer(version == versions ? 1 : 0), .integer(resource), .text("ACTIVE"), .null,
                ]
                let origin = ViewRow(values: [.integer(definition.key), .integer(self.time), .null])
                self.rows[.definitionOrigin]?.append(Row(row: origin, instance: definition.key, tags: []))
                self.rows[.processDefinition]?.append(
                    Row(row: ViewRow(values: row), instance: definition.key, tags: [])
                )
            }
        }
    }

    var definitionKeys: [Int64] { self.definitions.map { $0.key } }

    /// Adds a process instance with all that belongs to it, and sometimes one that it called.
    func addInstance() throws {
        _ = try self.addInstance(parent: nil, state: self.number(0...2))
    }

    private struct Instance {
        var key: Int64
        var root: Int64
        var definition: Definition
        var tenant: String
        var tags: [String]
        var business: ViewValue
        var state: Int64

        var tagsText: ViewValue {
            .text("[" + self.tags.map { "\"" + $0.replacing("\"", with: "\\\"") + "\"" }.joined(separator: ",") + "]")
        }
    }

    /// - Returns: whether it, or one that it called, has an open incident.
    private func addInstance(parent: (instance: Int64, root: Int64, element: Int64)?, state: Int64) throws -> Bool {
        self.time += self.number(0...3)
        let key = self.nextKey()
        let instance = Instance(
            key: key,
            root: parent?.root ?? key,
            definition: self.generator.pick(self.definitions),
            tenant: self.generator.pick(["<default>", "acme"]),
            tags: ["red", "say \"hi\"", "ü"].filter { _ in self.generator.chance(30) },
            business: self.maybeText(40),
            state: state
        )
        let started = self.time
        let ended: ViewValue = state == 0 ? .null : .integer(self.time + self.number(0...5))
        let suspended: ViewValue = state == 0 && self.generator.chance(20) ? .integer(self.time) : .null
        let parentKey: ViewValue = parent.map { .integer($0.instance) } ?? .null
        let parentElement: ViewValue = parent.map { .integer($0.element) } ?? .null
        try self.insert(
            "process_instance",
            [
                .integer(key), .integer(instance.definition.key), parentKey, parentElement, .integer(instance.root),
                .integer(suspended == .null ? state : 3), .integer(started), ended, .text(instance.tenant),
                instance.tagsText, instance.business, .null, .integer(parent == nil ? 0 : 1), .null, .text("[]"), .null,
                suspended, .null,
            ]
        )
        try self.insert(
            "element_instance",
            [
                .integer(key), .integer(key), .text(instance.definition.processID), .null, .text("process"), .null,
                .integer(state == 0 ? 1 : state + 3), .integer(started), ended, .integer(0), .null, .null, .null,
                .text(""),
            ]
        )
        if state != 0 {
            try self.insert("finished_instance", [.integer(key)])
            self.finished.append(key)
        }
        for _ in 0..<self.number(0...3) { try self.addElement(of: instance) }
        for name in ["x", "y", "naïve"] where self.generator.chance(40) { try self.addVariable(name, of: instance) }
        for _ in 0..<self.number(0...2) { try self.addJob(of: instance) }
        var hasIncident = false
        if self.generator.chance(30) { hasIncident = try self.addIncident(of: instance) }
        if self.generator.chance(30) { try self.addUserTask(of: instance) }
        let row: [ViewValue] = [
            .integer(key), .text(instance.definition.processID), .of(instance.definition.name),
            .integer(instance.definition.version), .of(instance.definition.versionTag),
            .integer(instance.definition.key), parentKey, parentElement, .integer(instance.root), .integer(started),
            ended, .text(suspended == .null ? ["ACTIVE", "COMPLETED", "TERMINATED"][Int(state)] : "SUSPENDED"),
            .integer(hasIncident ? 1 : 0), .text(instance.tenant), instance.tagsText, instance.business, suspended,
            .null, .null, .null,
        ]
        self.append(.processInstance, row, instance)
        guard parent == nil || parent?.root == parent?.instance, self.generator.chance(25) else { return hasIncident }
        return try self.addCall(from: instance) || hasIncident
    }

    /// Adds a call activity and the instance it called. The incidents of what is called are also those of who calls.
    private func addCall(from instance: Instance) throws -> Bool {
        let element = self.nextKey()
        let (started, isActive) = (self.time, instance.state == 0)
        let ended: ViewValue = isActive ? .null : .integer(started)
        try self.insert(
            "element_instance",
            [
                .integer(element), .integer(instance.key), .text("call"), .null, .text("callActivity"),
                .integer(instance.key), .integer(isActive ? 1 : 4), .integer(started), ended, .integer(0),
                .integer(element + 1), .null, .null, .text(""),
            ]
        )
        self.append(
            .elementInstance,
            [
                .integer(element), .text("call"), .null, .text("CALL_ACTIVITY"),
                .text(isActive ? "ACTIVE" : "COMPLETED"), .integer(started), ended, .integer(0), .null,
                .integer(instance.key), .integer(instance.key), .integer(instance.root),
                .integer(instance.definition.key), .text(instance.definition.processID), .text(instance.tenant),
                .text(""),
            ],
            instance
        )
        let called = (instance.key, instance.root, element)
        guard try self.addInstance(parent: called, state: instance.state), isActive else { return false }
        self.setIncident(.elementInstance, element)
        self.setIncident(.processInstance, instance.key)
        return true
    }

    private func setIncident(_ view: View, _ key: Int64) {
        let field = view.fields.firstIndex { $0.name == "hasIncident" } ?? 0
        guard let index = self.rows[view]?.firstIndex(where: { $0.row.values[0] == .integer(key) }) else { return }
        self.rows[view]?[index].row.values[field] = .integer(1)
    }

    private func append(_ view: View, _ values: [ViewValue], _ instance: Instance) {
        self.rows[view]?.append(Row(row: ViewRow(values: values), instance: instance.key, tags: instance.tags))
    }

    private func addElement(of instance: Instance) throws {
        let key = self.nextKey()
        let kinds = [
            ("serviceTask", "SERVICE_TASK"), ("startEvent", "START_EVENT"), ("task", "TASK"),
            ("intermediateCatchEvent", "INTERMEDIATE_CATCH_EVENT"), ("sendTask", "SEND_TASK"),
        ]
        let (kind, type) = self.generator.pick(kinds)
        let state = self.number(instance.state == 0 ? 0...5 : 4...5)
        self.time += self.number(0...1)
        let started = self.time
        let ended: ViewValue = state < 4 ? .null : .integer(started + 1)
        let elementID = ViewValue.text(self.generator.pick(["a", "b", "C"]))
        let name = self.maybeText(50)
        let incident: ViewValue = self.generator.chance(10) ? .integer(self.nextKey()) : .null
        try self.insert(
            "element_instance",
            [
                .integer(key), .integer(instance.key), elementID, name, .text(kind), .integer(instance.key),
                .integer(state), .integer(started), ended, .integer(0), .null, incident, .null, .text(""),
            ]
        )
        let word = state < 4 ? "ACTIVE" : state == 4 ? "COMPLETED" : "TERMINATED"
        self.append(
            .elementInstance,
            [
                .integer(key), elementID, name, .text(type), .text(word), .integer(started), ended,
                .integer(incident == .null ? 0 : 1), incident, .integer(instance.key), .integer(instance.key),
                .integer(instance.root), .integer(instance.definition.key), .text(instance.definition.processID),
                .text(instance.tenant), .text(""),
            ],
            instance
        )
    }

    private func addVariable(_ name: String, of instance: Instance) throws {
        let key = self.nextKey()
        let value = ViewValue.text(self.generator.pick(["1", "\"a\"", "null", "[1,2]", "\"ä*\""]))
        try self.insert(
            "variable",
            [.integer(key), .integer(instance.key), .integer(instance.key), .text(name), value]
        )
        self.append(
            .variable,
            [
                .integer(key), .text(name), value, .integer(instance.key), .integer(instance.key),
                .integer(instance.root), .text(instance.tenant), .null,
            ],
            instance
        )
    }

    private static let jobWords = [
        "CREATED", "COMPLETED", "FAILED", "TIMED_OUT", "CANCELED", "ERROR_THROWN", "RETRIES_UPDATED",
        "TIMEOUT_UPDATED", "PRIORITY_UPDATED",
    ]

    private func addJob(of instance: Instance) throws {
        let key = self.nextKey()
        let element = self.nextKey()
        let type = ViewValue.text(self.generator.pick(Self.texts))
        let (state, mark) = (self.number(0...6), self.number(0...8))
        let (retries, priority) = (self.number(0...3), self.number(-5...5))
        let worker = ViewValue.text(self.generator.pick(["", "w1"]))
        let deadline: ViewValue = self.generator.chance(50) ? .integer(self.time + 1000) : .null
        let (code, message) = (self.maybeText(20), self.maybeText(20))
        let ended: ViewValue = state > 4 ? .integer(self.time + 3) : .null
        let role = self.number(0...2)
        try self.insert(
            "job",
            [
                .integer(key), type, .integer(instance.key), .integer(element), .text("a"), .integer(state),
                .integer(mark), .integer(retries), .integer(priority), worker, deadline, .integer(1), code, message,
                .text("{\"k\":\"v\"}"), .text(instance.tenant), .integer(self.time), .integer(self.time + 1), ended,
                .integer(role), .integer(0), .null,
            ]
        )
        self.append(
            .job,
            [
                .integer(key), type, worker, .text(Self.jobWords[Int(mark)]),
                .text(role == 0 ? "BPMN_ELEMENT" : "EXECUTION_LISTENER"),
                .text(["UNSPECIFIED", "START", "END"][Int(role)]), .integer(retries), .integer(priority),
                state == 2 ? .null : deadline, code,
                message, .integer(mark == 2 && retries > 0 ? 1 : 0), .null, .null, .text("{\"k\":\"v\"}"), .text("a"),
                .integer(element), .text(instance.definition.processID), .integer(instance.definition.key),
                .integer(instance.key), .integer(instance.root), instance.business, .text(instance.tenant),
                .integer(self.time), .integer(self.time + 1), ended,
            ],
            instance
        )
    }

    private func addIncident(of instance: Instance) throws -> Bool {
        let key = self.nextKey()
        let element = self.nextKey()
        let state = self.number(instance.state == 0 ? 0...1 : 1...1)
        let job: ViewValue = self.generator.chance(50) ? .integer(self.nextKey()) : .null
        let type = ViewValue.text(self.generator.pick(["JOB_NO_RETRIES", "UNKNOWN"]))
        let message = ViewValue.text(self.generator.pick(Self.texts))
        try self.insert(
            "incident",
            [
                .integer(key), type, message, .integer(state), .integer(self.time), .text("a"), .integer(element),
                .integer(instance.key), job, .text(instance.tenant),
            ]
        )
        self.append(
            .incident,
            [
                .integer(key), type, message, .text(state == 0 ? "ACTIVE" : "RESOLVED"), .integer(self.time),
                .text("a"), .integer(element), .text(instance.definition.processID),
                .integer(instance.definition.key), .integer(instance.key), .integer(instance.root), job,
                .text(instance.tenant),
            ],
            instance
        )
        return state == 0
    }

    private func addUserTask(of instance: Instance) throws {
        let key = self.nextKey()
        let element = self.nextKey()
        let state = self.number(instance.state == 0 ? 0...2 : 1...2)
        let (name, assignee, form) = (self.maybeText(60), self.maybeText(60), self.maybeText(10))
        let completed: ViewValue = state == 0 ? .null : .integer(self.time + 9)
        let due: ViewValue = self.generator.chance(40) ? .integer(self.number(0...9)) : .null
        let followUp: ViewValue = self.generator.chance(40) ? .integer(self.number(0...9)) : .null
        let priority = self.number(0...100)
        try self.insert(
            "user_task",
            [
                .integer(key), .integer(instance.key), .integer(element), .text("u"), name, .integer(state), assignee,
                .text("[\"ann\"]"), .text("[]"), due, followUp, .integer(priority), form, .text("{}"),
                .integer(self.time), completed, .text(instance.tenant),
            ]
        )
        self.append(
            .userTask,
            [
                .integer(key), name, .text(["CREATED", "COMPLETED", "CANCELED"][Int(state)]), assignee, .text("u"),
                .integer(element), .text("[\"ann\"]"), .text("[]"), .text(instance.definition.processID),
                .integer(instance.definition.version), .of(instance.definition.name),
                .integer(instance.definition.key), .integer(instance.key), .integer(instance.root),
                .integer(self.time), completed, due, followUp, .integer(priority), .null, form, .text("{}"),
                instance.tagsText, instance.business, .text(instance.tenant), .null, .null, .null, .null, .null, .null,
                .null,
            ],
            instance
        )
    }

    /// What the group's writer does with instances that are safe in the history.
    func remove(_ keys: [Key]) throws {
        try self.database.begin()
        for key in keys {
            let tables = [
                "element_instance", "variable", "job", "user_task", "incident", "process_instance",
                "finished_instance",
            ]
            for table in tables {
                try self.database.execute("DELETE FROM \(table) WHERE processInstanceKey = \(key.rawValue)")
            }
        }
        try self.database.commit()
        let gone = Set(keys.map { $0.rawValue })
        self.finished.removeAll { gone.contains($0) }
    }

    func setAppliedIndex(_ index: Int) throws {
        try self.database.execute("UPDATE engine_position SET appliedIndex = \(index)")
    }
}

extension ViewValue {
    static func of(_ text: String?) -> ViewValue { text.map { .text($0) } ?? .null }
}
