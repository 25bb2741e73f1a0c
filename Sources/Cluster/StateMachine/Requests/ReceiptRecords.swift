public import Basics
public import Records

/// The receipt of a request with an idempotency key. Rows are appended in time order and removed oldest first, so
/// positions have no gaps.
package struct ClientReceiptRecord: Hashable, Sendable {
    /// From 1 on.
    package var position = Key(0)
    package var tenantID = ""
    package var idempotencyKey = ""
    package var commandHash: Int64 = 0
    package var receipt: Receipt = .done
    package var answeredAt: GroupTime = 0
}

extension ClientReceiptRecord: Record {
    package static let key = Index("answered_request_key", ["idempotencyKey", "tenantId"], isUnique: true)
    package static let table = Table(number: 15, name: "answered_request", key: ["position"], indexes: [key])
    package static let blank = ClientReceiptRecord()
    package var id: Key { position }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("position", &position)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("idempotencyKey", &idempotencyKey)
        try visitor.field("commandHash", &commandHash)
        try visitor.field("receipt", &receipt)
        try visitor.field("answeredAt", &answeredAt)
    }
}

/// The receipt of a request that a gateway numbered. Each run of a node numbers its requests, so rows come and go
/// roughly in that order.
public struct SubmissionReceiptRecord: Hashable, Sendable {
    public var id = ID(GatewayID(.commands, incarnation: 0), sequence: 0)
    public var commandHash: Int64 = 0
    public var receipt: Receipt = .done
    public var answeredAt: GroupTime = 0
}

extension SubmissionReceiptRecord: Record {
    public struct ID: RecordID {
        public var lane: RequestLane
        public var incarnation: Int64
        public var sequence: Int64

        /// Ids have numbers below 2^63.
        public init(_ gateway: GatewayID, sequence: UInt64) {
            self.lane = gateway.lane
            self.incarnation = Int64(bitPattern: gateway.incarnation)
            self.sequence = Int64(bitPattern: sequence)
        }

        public var gateway: GatewayID { GatewayID(lane, incarnation: UInt64(bitPattern: incarnation)) }

        public func write(columns: inout some ColumnWriter) throws {
            try lane.write(column: &columns)
            try incarnation.write(column: &columns)
            try sequence.write(column: &columns)
        }

        /// All gateways count the same way, so each starts at its own offset.
        public var place: Int { gateway.rawHashValue(of: 0, seed: 0) &+ Int(truncatingIfNeeded: sequence) }

        /// The fast path that `Dictionary` and `Set` use.
        public func _rawHashValue(seed: Int) -> Int {
            gateway.rawHashValue(of: UInt64(bitPattern: sequence), seed: seed)
        }
    }

    /// The key's own order.
    package static let lane = Index.ofKey(["lane"])
    package static let gateway = Index.ofKey(["lane", "incarnation"])
    public static let table = Table(number: 20, name: "answered_submission", key: ["lane", "incarnation", "sequence"])
    public static let blank = SubmissionReceiptRecord()

    @inlinable public mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("lane", &id.lane)
        try visitor.field("incarnation", &id.incarnation)
        try visitor.field("sequence", &id.sequence)
        try visitor.field("commandHash", &commandHash)
        try visitor.field("receipt", &receipt)
        try visitor.field("answeredAt", &answeredAt)
    }
}

/// The number below which a gateway sends no more requests.
package struct GatewayRecord: Hashable, Sendable {
    package var id = ID(GatewayID(.commands, incarnation: 0))
    package var lowestOpen: Int64 = 0
    /// When it last reported that.
    package var closedAt: GroupTime = 0
}

extension GatewayRecord: Record {
    package struct ID: RecordID {
        package var lane: RequestLane
        package var incarnation: Int64

        package init(_ gateway: GatewayID) {
            self.lane = gateway.lane
            self.incarnation = Int64(bitPattern: gateway.incarnation)
        }

        package func write(columns: inout some ColumnWriter) throws {
            try lane.write(column: &columns)
            try incarnation.write(column: &columns)
        }

        package var place: Int { Int(truncatingIfNeeded: incarnation) }

        /// The fast path that `Dictionary` and `Set` use.
        package func _rawHashValue(seed: Int) -> Int {
            GatewayID(lane, incarnation: UInt64(bitPattern: incarnation)).rawHashValue(of: 0, seed: seed)
        }
    }

    /// The key's own order.
    package static let lane = Index.ofKey(["lane"])
    package static let table = Table(number: 21, name: "gateway", key: ["lane", "incarnation"])
    package static let blank = GatewayRecord()

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("lane", &id.lane)
        try visitor.field("incarnation", &id.incarnation)
        try visitor.field("lowestOpen", &lowestOpen)
        try visitor.field("closedAt", &closedAt)
    }
}
