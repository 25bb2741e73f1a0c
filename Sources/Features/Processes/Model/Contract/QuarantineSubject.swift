package import Basics
package import Records

/// The kinds of work that the engine can quarantine.
package enum QuarantineSubject: Hashable, Sendable {
    /// All execution in an instance. The element instance gets the incident.
    case instance(Key, elementInstance: Key)
    /// All execution in an instance and those that it called. The root gets the incident.
    case tree(Key)
    /// Exactly this command, by its hash.
    case command(Int64)
    /// The timer of a start event. It starts nothing until its process is redeployed.
    case startTimer(Key)
    /// Activating jobs of a type.
    case activation(type: String)
    /// A transfer from another group. It is applied without its automatic starts.
    case transfer(sourceGroup: GroupID, sequence: Int64)
    /// The expiry of a buffered message, which is kept instead.
    case messageExpiry(Key)
    /// A continuation that belongs to no instance, such as one for a message queue. It waits.
    case continuation(Key)

    /// The subject's stored name.
    package var text: String {
        switch self {
        case .instance(let key, _): QuarantineSubject.text(ofInstance: key)
        case .command(let hash): Quarantine.subject(ofCommand: hash)
        case .startTimer(let key): "timer:\(key)"
        case .tree(let key): QuarantineSubject.text(ofTree: key)
        case .activation(let type): QuarantineSubject.text(ofActivation: type)
        case .transfer(let group, let sequence): QuarantineSubject.text(ofTransfer: sequence, from: group)
        case .messageExpiry(let key): QuarantineSubject.text(ofExpiry: key)
        case .continuation(let key): "continuation:\(key)"
        }
    }

    package static func text(ofInstance key: Key) -> String { "instance:\(key)" }

    package static func text(ofTree root: Key) -> String { "tree:\(root)" }

    /// The root in a tree's subject name; nil for other subjects.
    package static func root(ofTree text: String) -> Key? {
        guard text.hasPrefix("tree:") else { return nil }
        return Int64(text.dropFirst("tree:".count)).map { Key($0) }
    }

    /// Long names are truncated as in a mark.
    static func text(ofActivation type: String) -> String { "activation:\(ExecutionMark.fitting(type))" }

    static func text(ofExpiry key: Key) -> String { "message-expiry:\(key)" }

    static func text(ofTransfer sequence: Int64, from group: GroupID) -> String { "transfer:\(group):\(sequence)" }
}

extension QuarantineSubject: PackedValue {
    package func write(to writer: inout ByteWriter) {
        switch self {
        case .instance(let key, let element):
            writer.write(UInt8(0))
            writer.write(key)
            writer.write(element)
        case .tree(let key):
            writer.write(UInt8(1))
            writer.write(key)
        case .command(let hash):
            writer.write(UInt8(2))
            writer.write(hash)
        case .startTimer(let key):
            writer.write(UInt8(3))
            writer.write(key)
        case .activation(let type):
            writer.write(UInt8(4))
            writer.write(type)
        case .transfer(let group, let sequence):
            writer.write(UInt8(5))
            writer.write(group)
            writer.write(sequence)
        case .messageExpiry(let key):
            writer.write(UInt8(6))
            writer.write(key)
        case .continuation(let key):
            writer.write(UInt8(7))
            writer.write(key)
        }
    }

    package init(from reader: inout ByteReader) throws {
        switch try reader.byte() {
        case 0: self = .instance(try reader.key(), elementInstance: try reader.key())
        case 1: self = .tree(try reader.key())
        case 2: self = .command(try reader.int64())
        case 3: self = .startTimer(try reader.key())
        case 4: self = .activation(type: try reader.string())
        case 5: self = .transfer(sourceGroup: try reader.group(), sequence: try reader.int64())
        case 6: self = .messageExpiry(try reader.key())
        case 7: self = .continuation(try reader.key())
        case let other: throw DecodingFailure("Unknown kind of subject: \(other)")
        }
    }
}

/// The kinds of execution marks for the engine's inputs.
extension ExecutionMark.Kind {
    /// Starting an instance; the id is the command's hash, the name says which process.
    package static let start = Self(rawValue: 1)
    package static let job = Self(rawValue: 2)
    package static let userTask = Self(rawValue: 3)
    package static let incident = Self(rawValue: 4)
    package static let elementInstance = Self(rawValue: 5)
    package static let timer = Self(rawValue: 6)
    package static let continuation = Self(rawValue: 7)
    /// Publishing or correlating; the id is the command's hash, the name that of the message.
    package static let message = Self(rawValue: 8)
    /// The id is the command's hash, the name that of the first file.
    package static let deployment = Self(rawValue: 9)
    /// A transfer; the id is its sequence, the name the number of the source group.
    package static let transfer = Self(rawValue: 10)
    /// Activating jobs; the name is their type.
    package static let activation = Self(rawValue: 11)
    /// The expiry of a buffered message.
    package static let messageExpiry = Self(rawValue: 12)
    /// An item of a batch operation; the id is that of its row.
    package static let batchItem = Self(rawValue: 15)
}

extension ExecutionMark {
    /// Prefixes the name of a start by definition key. No process id contains `#`.
    static let keyPrefix = "#"
}

extension Payer {
    /// The tree of instances below this root.
    package static func tree(_ root: Key) -> Payer { Payer(kind: 0, root) }
    /// The start timers of this definition.
    package static func startTimers(definition: Key) -> Payer { Payer(kind: 1, definition) }

    /// The batch operation itself. Work that its items cause is charged to their instances.
    static func batch(_ operation: Key) -> Payer { Payer(kind: 2, operation) }

    /// Nil for others.
    var root: Key? { kind == 0 ? key : nil }
}

extension Effect {
    /// One more job of this type is available to waiting workers.
    static func jobsAvailable(type: String, tenantID: String) -> Effect { .available(Topic(type, tenantID: tenantID)) }
}
