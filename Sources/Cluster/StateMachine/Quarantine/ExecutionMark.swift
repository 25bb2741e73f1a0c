public import Records

/// Identifies the input being executed, in a few bytes. It is stored where it survives a crash, so that the next start
/// knows the cause.
public struct ExecutionMark: Hashable, Sendable {
    /// The kind of thing that an id names. The numbers are stored in crash files, and never reused.
    public struct Kind: Hashable, Sendable {
        package let rawValue: UInt8

        package init(rawValue: UInt8) { self.rawValue = rawValue }

        package static let none = Kind(rawValue: 0)
        /// A leader's periodic housekeeping; the name says which task, the id for what.
        package static let upkeep = Kind(rawValue: 13)
        /// Any command; the id is its hash, and the name describes it.
        package static let command = Kind(rawValue: 14)
    }

    /// The longest stored name, in bytes.
    package static let nameByteLimit = 200
    /// A longer name is stored as a prefix of this length and a hash of the whole.
    private static let namePrefixBytes = 180

    /// A name in its stored form. Long names with the same prefix stay distinct.
    package static func fitting(_ name: String) -> String {
        guard name.utf8.count > nameByteLimit else { return name }
        let digits = String(UInt64(bitPattern: StableHash.of(Array(name.utf8))), radix: 16)
        return String(decoding: name.utf8.prefix(namePrefixBytes), as: UTF8.self) + "~" + digits
    }

    package static let none = ExecutionMark(kind: .none, id: 0)

    package var kind: Kind
    /// A key, or the hash of a command.
    package var id: Int64
    /// A readable name, where the id alone is not enough.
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
