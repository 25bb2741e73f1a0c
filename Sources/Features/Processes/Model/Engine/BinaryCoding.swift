package import Records

extension Transfer: PackedValue {
    package var heldBytes: Int {
        switch self {
        case .definitions(_, let resources), .succession(_, _, let resources), .files(_, let resources):
            resources.reduce(0) { $0 + $1.content.count }
        case .message(let message): message.variables.heldBytes
        case .signal(let signal): signal.variables.heldBytes
        case .setting(let change): change.contentBytes
        case .slots(let content): content.heldBytes
        case .tickets(let tickets): tickets.reduce(0) { $0 + $1.queue.utf8.count }
        case .deletion, .messageTaken, .groups, .batch, .report, .cancellation, .quarantinedStart: 0
        }
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .definitions(let definitions, let resources):
            writer.write(UInt8(0))
            writer.write(list: definitions)
            writer.write(list: resources)
        case .succession(let retired, let definitions, let resources):
            writer.write(UInt8(100))
            writer.write(list: retired)
            writer.write(list: definitions)
            writer.write(list: resources)
        case .files(let files, let resources):
            writer.write(UInt8(60))
            writer.write(list: files)
            writer.write(list: resources)
        case .deletion(let key, let time):
            writer.write(UInt8(1))
            writer.write(key)
            writer.write(time)
        case .slots(let content):
            writer.write(UInt8(9))
            content.write(to: &writer)
        case .message(let message):
            writer.write(UInt8(4))
            message.write(to: &writer)
        case .messageTaken(let delivery, let taker, let ended):
            writer.writeStep(5, delivery)
            writer.write(taker)
            writer.write(ended)
        case .signal(let signal):
            writer.write(UInt8(6))
            signal.write(to: &writer)
        case .groups(let counts, let follows):
            writer.write(UInt8(7))
            counts.write(to: &writer)
            writer.write(follows)
        case .setting(let change):
            writer.write(UInt8(61))
            change.write(to: &writer)
        case .batch(let content):
            writer.write(UInt8(8))
            content.write(to: &writer)
        case .report(let report):
            writer.write(UInt8(10))
            report.write(to: &writer)
        case .tickets(let tickets):
            writer.write(UInt8(90))
            writer.write(list: tickets)
        case .cancellation(let instance): writer.writeStep(11, instance)
        case .quarantinedStart(let definition, let eventID):
            writer.writeStep(12, definition)
            writer.write(eventID)
        }
    }

    package init(from reader: inout ByteReader) throws {
        switch try reader.byte() {
        case 0:
            self = .definitions(
                try reader.list { try DefinitionRecord(from: &$0) },
                resources: try reader.list { try ResourceRecord(from: &$0) }
            )
        case 100:
            self = .succession(
                try reader.list { try RetiredDefinitionRecord(from: &$0) },
                try reader.list { try DefinitionRecord(from: &$0) },
                resources: try reader.list { try ResourceRecord(from: &$0) }
            )
        case 60:
            self = .files(
                try reader.list { try FileVersionRecord(from: &$0) },
                resources: try reader.list { try ResourceRecord(from: &$0) }
            )
        case 1: self = .deletion(try reader.key(), at: try reader.groupTime())
        case 4: self = .message(try MessageTransfer(from: &reader))
        case 5: self = .messageTaken(try reader.key(), by: try reader.optionalKey(), ended: try reader.optionalKey())
        case 6: self = .signal(try SignalRecord(from: &reader))
        case 7: self = .groups(try GroupCounts(from: &reader), follows: try reader.int64())
        case 8: self = .batch(try BatchTransfer(from: &reader))
        case 9: self = .slots(try SlotTransfer(from: &reader))
        case 10: self = .report(try RunReport(from: &reader))
        case 11: self = .cancellation(try reader.key())
        case 12: self = .quarantinedStart(definition: try reader.key(), eventID: try reader.string())
        case 90: self = .tickets(try reader.list { try JobTicketRecord(from: &$0) })
        case 61: self = .setting(try SettingChanged(from: &reader))
        case let other: throw DecodingFailure("Unknown kind of transfer: \(other)")
        }
    }
}
