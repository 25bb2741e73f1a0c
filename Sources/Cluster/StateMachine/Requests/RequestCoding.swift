public import Records

extension RequestID: PackedValue {
    public func write(to writer: inout ByteWriter) {
        writer.write(lane.rawValue)
        switch self {
        case .client(let tenantID, let key):
            writer.write(tenantID)
            writer.write(key)
        case .gateway(let gateway, let sequence):
            writer.write(gateway.incarnation)
            writer.write(sequence)
        }
    }

    public init(from reader: inout ByteReader) throws {
        let lane = try reader.enumeration(RequestLane.self)
        switch lane {
        case .client: self = .client(tenantID: try reader.string(), key: try reader.string())
        case .commands, .polls, .results, .local:
            self = .gateway(
                GatewayID(lane, incarnation: try reader.positive("an incarnation of a gateway")),
                sequence: try reader.positive("the number of a request")
            )
        }
    }
}

extension GatewayID: BinaryCodable {
    public func write(to writer: inout ByteWriter) {
        writer.write(lane.rawValue)
        writer.write(incarnation)
    }

    public init(from reader: inout ByteReader) throws {
        let lane = try reader.enumeration(RequestLane.self)
        guard lane != .client else { throw DecodingFailure("Expected a lane of a gateway, but got that of clients") }
        self.init(lane, incarnation: try reader.positive("an incarnation of a gateway"))
    }
}

extension ByteReader {
    /// Reads a number that the state stores as a signed one.
    package mutating func positive(_ what: String) throws -> UInt64 {
        let value = try unsigned()
        guard value <= .max >> 1 else { throw DecodingFailure("Expected \(what) below 2^63, but got \(value)") }
        return value
    }
}

extension Receipt: PackedValue {
    public func write(to writer: inout ByteWriter) {
        writer.write(kind: kind)
        writer.write(list: numbers)
    }

    public init(from reader: inout ByteReader) throws {
        self.init(kind: try reader.kind(), numbers: try reader.list { try $0.int64() })
    }
}

extension AnsweredRequest: BinaryCodable {
    public func write(to writer: inout ByteWriter) {
        id.write(to: &writer)
        writer.write(commandHash)
        receipt.write(to: &writer)
        writer.write(answeredAt)
    }

    public init(from reader: inout ByteReader) throws {
        self.init(
            id: try RequestID(from: &reader),
            commandHash: try reader.int64(),
            receipt: try Receipt(from: &reader),
            answeredAt: try reader.groupTime()
        )
    }
}
