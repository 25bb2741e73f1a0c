package import Basics
package import Records

extension Module {
    /// The records and commands of service nodes. Their steps are part of the engine.
    package static let services = Module(
        "services",
        eventNumbers: 2_300...2_399,
        records: [ServiceBindingRecord.self, NodeOverrideRecord.self],
        views: [.serviceBinding],
        events: [
            ServiceBindingAdded.self, ServiceBindingChanged.self, NodeOverrideAdded.self, NodeOverrideRemoved.self,
        ],
        commands: [ListServices.self, SelectService.self, CheckServices.self]
    )
}

package enum ServiceBindingState: String, SpelledWord, CaseIterable {
    /// A replacement broker has the job.
    case asking = "ASKING"
    /// A broker has answered, or a multiservice node has found its providers.
    case discovered = "DISCOVERED"
    /// No provider could be called.
    case unbound = "UNBOUND"
    case bound = "BOUND"
    case completed = "COMPLETED"
    case failed = "FAILED"
    case expired = "EXPIRED"
    /// An operator has chosen another provider.
    case replaced = "REPLACED"
    case canceled = "CANCELED"

    var isOpen: Bool { self == .asking || self == .bound }
}

/// One attempt of a service node to find or call a provider. The newest of an element instance is the current one.
package struct ServiceBindingRecord: Hashable, Sendable {
    package var key = Key(0)
    package var processInstanceKey = Key(0)
    package var elementInstanceKey = Key(0)
    package var elementID = ""
    package var tenantID = ""
    package var state = ServiceBindingState.unbound
    package var service = ""
    package var broker: String?
    package var rule: String?
    package var descriptionID: String?
    package var version: Int32?
    package var provider: String?
    /// `job`, `http` or `process`; nil for a node with a fixed job type.
    package var protocolName: String?
    package var target: String?
    /// Why this provider was chosen, or why none was.
    package var reason = ""
    /// A later failure, if any.
    package var note: String?
    /// These five are JSON.
    package var parameters = Array("{}".utf8)
    package var candidates = Array("[]".utf8)
    package var billing = Array("{}".utf8)
    package var mapping = Array("[]".utf8)
    package var outputs = Array("[]".utf8)
    /// The provider's input.
    package var variables = VariableDocument()
    /// The ids of the offers that were bound since the search began, including this one.
    package var tried: [String] = []
    /// A broker's answer, as JSON.
    package var answer: String?
    /// The provider that an operator wants next.
    package var successor: String?
    package var createdAt: GroupTime = 0
    package var endedAt: GroupTime?

    package init() {}
}

extension ServiceBindingRecord: Record {
    package static let process = Index("service_binding_process", ["processInstanceKey"], servesSearches: true)
    package static let element = Index("service_binding_element", ["elementInstanceKey"])
    package static let table = Table(
        number: 230,
        name: "service_binding",
        key: ["bindingKey"],
        owner: .processInstance(column: "processInstanceKey"),
        indexes: [process, element],
        since: 2
    )
    package static let blank = ServiceBindingRecord()

    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("bindingKey", &key)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("elementInstanceKey", &elementInstanceKey)
        try visitor.field("elementId", &elementID)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("state", &state)
        try visitor.field("service", &service)
        try visitor.field("broker", &broker)
        try visitor.field("rule", &rule)
        try visitor.field("description", &descriptionID)
        try visitor.field("descriptionVersion", &version)
        try visitor.field("provider", &provider)
        try visitor.field("protocol", &protocolName)
        try visitor.field("target", &target)
        try visitor.field("reason", &reason)
        try visitor.field("note", &note)
        try visitor.text("parameters", &parameters)
        try visitor.text("candidates", &candidates)
        try visitor.text("billing", &billing)
        try visitor.text("mapping", &mapping)
        try visitor.text("outputs", &outputs)
        try visitor.field("variables", &variables)
        try visitor.list("tried", &tried)
        try visitor.field("answer", &answer)
        try visitor.field("successor", &successor)
        try visitor.field("creationTime", &createdAt)
        try visitor.field("endTime", &endedAt)
    }
}

extension View {
    package static let serviceBinding = View(
        "serviceBinding",
        "service binding",
        of: ServiceBindingRecord.table,
        [
            ViewField("bindingKey", .key),
            ViewField("state", .string),
            ViewField("service", .string),
            ViewField("description", .string, isNullable: true),
            ViewField("descriptionVersion", .integer, isNullable: true),
            ViewField("provider", .string, isNullable: true),
            ViewField("protocol", .string, isNullable: true),
            ViewField("target", .string, isNullable: true),
            ViewField("broker", .string, isNullable: true),
            ViewField("rule", .string, isNullable: true, in: .item),
            ViewField("reason", .string, in: .item),
            ViewField("note", .string, isNullable: true, in: [.filter, .item]),
            ViewField("parameters", .json, in: .item),
            ViewField("candidates", .json, in: .item),
            ViewField("billing", .json, in: .item),
            ViewField("mapping", .json, in: .item),
            ViewField("creationTime", .date, from: .own(followsKey: true)),
            ViewField("endTime", .date, isNullable: true),
            ViewField("elementId", .string),
            ViewField("elementInstanceKey", .key),
            ViewField("processInstanceKey", .key),
            ViewField("processDefinitionId", .string, from: .definition()),
            ViewField("tenantId", .string),
        ]
    )
}

extension RecordStore {
    /// The arguments of the HTTP job that a service node waits for, as JSON.
    package func serviceRequest(of job: JobRecord) throws -> [UInt8]? {
        guard job.type.hasPrefix("thalweg:http"), let binding = try serviceBinding(of: job.elementInstanceKey),
            binding.protocolName == "http"
        else { return nil }
        return binding.variables.entries.first?.value
    }

    /// The newest binding of an element instance that passes a test.
    func serviceBinding(
        of element: Key,
        where isWanted: (ServiceBindingRecord) -> Bool = { _ in true }
    ) throws -> ServiceBindingRecord? {
        try last(ServiceBindingRecord.element, [.key(element)]) { (row: ServiceBindingRecord) in isWanted(row) }
    }
}

/// The outcome of a selection. Followers and replays take it from here, and never run the rule.
package struct ServiceBindingAdded: InsertsRow {
    package static let number: UInt64 = 2_300
    package var row: ServiceBindingRecord

    package init(_ row: ServiceBindingRecord) { self.row = row }

    package var contentBytes: Int {
        row.variables.byteCount + row.parameters.count + row.candidates.count + row.mapping.count + row.outputs.count
            + row.billing.count + 1_024
    }
}

/// Nil fields stay unchanged.
package struct ServiceBindingChanged: EventKind, FieldCoded {
    package static let number: UInt64 = 2_301
    package static let blank = Self()

    package var key = Key(0)
    package var state = ServiceBindingState.completed
    package var time: GroupTime = 0
    package var note: String?
    package var answer: String?
    package var successor: String?

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("bindingKey", &key)
        try visitor.field("state", &state)
        try visitor.field("time", &time)
        try visitor.field("note", &note)
        try visitor.field("answer", &answer)
        try visitor.field("successor", &successor)
    }

    package var contentBytes: Int { (answer?.utf8.count ?? 0) + (note?.utf8.count ?? 0) }

    package func apply(to state: any GroupState) throws {
        try state.rows(ServiceBindingRecord.self).update(key) { binding in
            binding.state = self.state
            binding.note = note ?? binding.note
            binding.answer = answer ?? binding.answer
            binding.successor = successor ?? binding.successor
            guard !self.state.isOpen else { return }
            binding.endedAt = binding.endedAt ?? time
            // No worker needs them any more, and the history would keep them.
            binding.variables = VariableDocument()
        }
    }
}
