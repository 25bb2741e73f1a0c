package import Basics
package import Records

/// Stores a request's receipt, replacing any earlier one.
package struct RequestAnswered: EventKind {
    package static let number: UInt64 = 210
    package var request: AnsweredRequest

    package init(_ request: AnsweredRequest) { self.request = request }
    package init(from reader: inout ByteReader) throws { request = try AnsweredRequest(from: &reader) }
    package func write(to writer: inout ByteWriter) { request.write(to: &writer) }
    package func apply(to state: any GroupState) throws { try state.put(request) }
}

/// Deletes the oldest receipts of a lane, up to and including this time.
package struct RequestsForgotten: EventKind, FieldCoded {
    package static let number: UInt64 = 211
    package static let blank = Self()

    package var lane = RequestLane.client
    package var time: GroupTime = 0

    package init(lane: RequestLane = .client, time: GroupTime = 0) {
        self.lane = lane
        self.time = time
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("lane", &lane)
        try visitor.field("time", &time)
    }

    package func apply(to state: any GroupState) throws {
        try state.removeAnsweredRequests(lane, through: time)
    }
}

/// A gateway will not repeat its requests with lower numbers. Their receipts are deleted, and late duplicates are
/// refused.
package struct SubmissionsClosed: EventKind {
    package static let number: UInt64 = 212
    package var gateway: GatewayID
    package var below: UInt64
    package var time: GroupTime

    package init(gateway: GatewayID, below: UInt64, time: GroupTime) {
        self.gateway = gateway
        self.below = below
        self.time = time
    }

    package init(from reader: inout ByteReader) throws {
        gateway = try GatewayID(from: &reader)
        below = try reader.positive("the number of a request")
        time = try reader.groupTime()
    }

    package func write(to writer: inout ByteWriter) {
        gateway.write(to: &writer)
        writer.write(below)
        writer.write(time)
    }

    package func apply(to state: any GroupState) throws {
        try state.closeSubmissions(gateway, below: below, at: time)
    }
}

// MARK: Housekeeping

extension InternalCommand {
    package static func forgetRequests(_ lane: RequestLane, through time: GroupTime) -> InternalCommand {
        InternalCommand(ForgetRequests(lane: lane, time: time))
    }

    /// A gateway has ended all its requests with lower numbers.
    package static func closeSubmissions(_ gateway: GatewayID, below sequence: UInt64) -> InternalCommand {
        InternalCommand(CloseSubmissions(gateway: gateway, below: sequence))
    }
}

struct ForgetRequests: InternalCommandKind, FieldCoded {
    static let number: UInt16 = 100
    static let blank = Self()

    var lane = RequestLane.client
    var time: GroupTime = 0

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("lane", &lane)
        try visitor.field("time", &time)
    }

    var mark: ExecutionMark {
        ExecutionMark(kind: .upkeep, id: Int64(lane.rawValue), name: "forgetting answered requests")
    }

    func execute(in transaction: Transaction) throws {
        try transaction.emit(RequestsForgotten(lane: lane, time: time))
    }
}

struct CloseSubmissions: InternalCommandKind {
    static let number: UInt16 = 101

    var gateway: GatewayID
    var below: UInt64

    init(gateway: GatewayID, below: UInt64) {
        self.gateway = gateway
        self.below = below
    }

    init(from reader: inout ByteReader) throws {
        gateway = try GatewayID(from: &reader)
        below = try reader.positive("the number of a request")
    }

    func write(to writer: inout ByteWriter) {
        gateway.write(to: &writer)
        writer.write(below)
    }

    var mark: ExecutionMark {
        ExecutionMark(kind: .upkeep, id: Int64(gateway.lane.rawValue), name: "closing a gateway's requests")
    }

    func execute(in transaction: Transaction) throws {
        guard try transaction.state.lowestOpenSubmission(gateway) < below else { return }
        try transaction.emit(SubmissionsClosed(gateway: gateway, below: below, time: transaction.now))
    }
}
