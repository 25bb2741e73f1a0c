package import Records

extension VariableDocument: PackedValue {
    package var heldBytes: Int { entries.reduce(0) { $0 + $1.name.utf8.count + $1.value.count } }

    package func write(to writer: inout ByteWriter) {
        writer.write(UInt64(entries.count))
        for entry in entries {
            writer.write(entry.name)
            writer.write(entry.value)
        }
    }

    package init(from reader: inout ByteReader) throws {
        self.init(try reader.list { .init(name: try $0.string(), value: try $0.byteArray()) })
    }
}

extension ByteWriter {
    package mutating func write(_ value: VariableDocument) { value.write(to: &self) }
}

extension ByteReader {
    package mutating func variables() throws -> VariableDocument { try VariableDocument(from: &self) }
}

extension Transfer: PackedValue {
    package var heldBytes: Int {
        switch self {
        case .definitions(_, let resources), .files(_, let resources): resources.reduce(0) { $0 + $1.content.count }
        case .message(let message): message.variables.heldBytes
        case .signal(let signal): signal.variables.heldBytes
        case .setting(let change): change.contentBytes
        case .slots(let content): content.heldBytes
        case .deletion, .messageTaken, .groups, .batch: 0
        }
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .definitions(let definitions, let resources):
            writer.write(UInt8(0))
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
        }
    }

    package init(from reader: inout ByteReader) throws {
        switch try reader.byte() {
        case 0:
            self = .definitions(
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
        case 61: self = .setting(try SettingChanged(from: &reader))
        case let other: throw DecodingFailure("Expected a known kind of transfer, but got \(other)")
        }
    }
}

extension Step: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        switch self {
        case .enter(let element, let flow, let scope):
            writer.write(UInt8(0))
            writer.write(element)
            writer.write(flow)
            writer.write(scope)
        case .activate(let key): writer.writeStep(1, key)
        case .complete(let key): writer.writeStep(2, key)
        case .terminate(let key): writer.writeStep(3, key)
        case .childEnded(let scope): writer.writeStep(4, scope)
        case .resume(let event, let key):
            writer.write(UInt8(5))
            writer.write(event)
            writer.write(key)
        case .calledInstanceEnded(let instance): writer.writeStep(6, instance)
        case .terminateChildren(let scope): writer.writeStep(7, scope)
        case .terminateFurther(let scope, let last):
            writer.writeStep(8, scope)
            writer.write(last)
        }
    }

    package init(from reader: inout ByteReader) throws {
        switch try reader.byte() {
        case 0:
            self = .enter(
                element: try reader.int32(),
                flow: try reader.optional { try $0.int32() },
                scope: try reader.key()
            )
        case 1: self = .activate(try reader.key())
        case 2: self = .complete(try reader.key())
        case 3: self = .terminate(try reader.key())
        case 4: self = .childEnded(scope: try reader.key())
        case 5:
            let event = try reader.byte()
            guard EventBehaviors.resumable[event] != nil else {
                throw DecodingFailure("Expected a kind of event that goes on later, but got \(event)")
            }
            self = .resume(event: event, try reader.key())
        case 6: self = .calledInstanceEnded(instance: try reader.key())
        case 7: self = .terminateChildren(scope: try reader.key())
        case 8: self = .terminateFurther(scope: try reader.key(), after: try reader.key())
        case let other: throw DecodingFailure("Expected a step of kind 0 to 8, but got \(other)")
        }
    }
}

extension ByteWriter {
    mutating func writeStep(_ kind: UInt8, _ key: Key) {
        write(kind)
        write(key)
    }
}
