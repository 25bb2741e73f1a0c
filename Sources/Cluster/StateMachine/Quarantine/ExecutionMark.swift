public import Records

/// Names, in a few bytes, the input that is being executed: kept where a crash does not reach it, so that the next
/// start knows what ended the process.
public struct ExecutionMark: Hashable, Sendable {
    /// What kind of thing an id names. Numbers are kept in crash files: none is used again for something else.
    public struct Kind: Hashable, Sendable {
        package let rawValue: UInt8

        package init(rawValue: UInt8) { self.rawValue = rawValue }

        package static let none = Kind(rawValue: 0)
        /// What a leader sees to now and then; the name says what, the id for whom.
        package static let upkeep = Kind(rawValue: 13)
        /// Any command; the id is its hash, the name says for people what it is.
        package static let command = Kind(rawValue: 14)
    }

    /// Bytes of a name where it is kept.
    package static let nameByteLimit = 200
    /// Of a longer one this much is kept, and a hash of all of it.
    private static let namePrefixBytes = 180

    /// A name as it is kept and compared: long ones that begin alike stay different.
    package static func fitting(_ name: String) -> String {
        guard name.utf8.count > nameByteLimit else { return name }
        let digits = String(UInt64(bitPattern: StableHash.of(Array(name.utf8))), radix: 16)
        return String(decoding: name.utf8.prefix(namePrefixBytes), as: UTF8.self) + "~" + digits
    }

    package static let none = ExecutionMark(kind: .none, id: 0)

    package var kind: Kind
    /// A key, or the hash of a command.
    package var id: Int64
    /// What people and rules know it by, where the id alone says nothing.
    package var name: String

    package init(kind: Kind, id: Int64, name: String = "") {
        self.kind = kind
        self.id = id
        self.name = name
    }

    package init(_ input: MachineInput) {
        switch input {
        case .client(let request): self.init(request.command)
        case .scheduled(let command): self = command.content.mark
        }
    }

    private init(_ command: Command) {
        switch command.content.culprit {
        case .key(let kind, let key): self.init(kind: kind, id: key.rawValue)
        case .command(let kind, let name): self.init(kind: kind, id: CommandHash.of(command), name: name)
        case .name(let kind, let name): self.init(kind: kind, id: 0, name: name)
        case .nobody: self = .none
        }
    }
}

extension ExecutionMark: PackedValue {
    public func write(to writer: inout ByteWriter) {
        writer.write(kind.rawValue)
        writer.write(id)
        writer.write(name)
    }

    public init(from reader: inout ByteReader) throws {
        self.init(kind: Kind(rawValue: try reader.byte()), id: try reader.int64(), name: try reader.string())
    }
}
