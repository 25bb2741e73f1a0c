public import Records

/// A token that waits at a join, or at any element of a process whose activation an incident delays.
public struct TakenFlowRecord: Hashable, Sendable {
    public var scopeKey = Key(0)
    public var processInstanceKey = Key(0)
    /// The position of the gateway, or of the other element, in the definition's layout (`ProcessLayoutRecord`).
    public var gateway: Int32 = 0
    /// The flow's position in the layout; -1 where no flow leads to the element.
    public var flow: Int32 = 0
    public var count: Int32 = 0
}

extension TakenFlowRecord: Record {
    /// The key's own order.
    public static let gateway = Index.ofKey(["scopeKey", "gateway"])
    public static let table = Table(
        number: 6,
        name: "taken_flow",
        key: ["scopeKey", "gateway", "flow"],
        owner: .elementInstance(column: "scopeKey")
    )
    public static let blank = TakenFlowRecord()
    public struct ID: RecordID {
        public var scopeKey: Key
        public var gateway: Int32
        public var flow: Int32

        public init(scopeKey: Key, gateway: Int32, flow: Int32) {
            self.scopeKey = scopeKey
            self.gateway = gateway
            self.flow = flow
        }

        public func write(columns: inout some ColumnWriter) throws {
            try scopeKey.write(column: &columns)
            try gateway.write(column: &columns)
            try flow.write(column: &columns)
        }
    }

    public var id: ID { ID(scopeKey: scopeKey, gateway: gateway, flow: flow) }

    @inlinable public mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("scopeKey", &scopeKey)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("gateway", &gateway)
        try visitor.field("flow", &flow)
        try visitor.field("count", &count)
    }
}

extension RecordStore {
    /// All waiting tokens of a scope, by gateway.
    package func takenFlows(scope: Key) throws -> [TakenFlowRecord] {
        try rows(TakenFlowRecord.self).scan(TakenFlowRecord.gateway, [.key(scope)])
    }

    /// Flows that wait at a joining gateway, by flow.
    package func takenFlows(scope: Key, gateway: Int32) throws -> [TakenFlowRecord] {
        try rows(TakenFlowRecord.self).scan(TakenFlowRecord.gateway, [.key(scope), .integer(Int64(gateway))])
    }
}
