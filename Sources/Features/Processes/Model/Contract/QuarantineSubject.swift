package import Identifiers
package import Records

/// What the engine keeps from being executed.
package enum QuarantineSubject: Hashable, Sendable {
    /// Everything that goes on in an instance; the element instance gets the incident.
    case instance(Key, elementInstance: Key)
    /// Everything that goes on in an instance and in all that it called; the root gets the incident.
    case tree(Key)
    /// Exactly this command, by its hash.
    case command(Int64)
    /// The timer of a start event: it starts nothing any more until its process is deployed anew.
    case startTimer(Key)
    /// Handing out jobs of a type.
    case activation(type: String)
    /// What another group sent: it is taken over without what starts by itself.
    case transfer(sourceGroup: GroupID, sequence: Int64)
    /// The end of a buffered message: it stays.
    case messageExpiry(Key)
    /// Stored steps of no instance, such as a turn in a queue of messages: they wait.
    case continuation(Key)

    /// The text under which it is kept.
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

    /// The text under which an instance is kept.
    package static func text(ofInstance key: Key) -> String { "instance:\(key)" }

    /// The text under which an instance is kept with all that it called.
    package static func text(ofTree root: Key) -> String { "tree:\(root)" }

    /// The root that a text names; nil for the text of anything but a tree.
    package static func root(ofTree text: String) -> Key? {
        guard text.hasPrefix("tree:") else { return nil }
        return Int64(text.dropFirst("tree:".count)).map { Key($0) }
    }

    /// A mark keeps no long name in full, so neither does this.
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
        case let other: throw DecodingFailure("Expected a subject of kind 0 to 7, but got \(other)")
        }
    }
}

/// What marks of the engine's inputs name.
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
    /// What another group sent; the id is its sequence, the name the number of that group.
    package static let transfer = Self(rawValue: 10)
    /// Handing out jobs; the name is their type.
    package static let activation = Self(rawValue: 11)
    /// The time of a buffered message is over.
    package static let messageExpiry = Self(rawValue: 12)
    /// An item of a batch operation; the id is that of its row.
    package static let batchItem = Self(rawValue: 15)
}

extension ExecutionMark {
    /// Begins the name of a start by the key of a definition; no process id has a `#`.
    static let keyPrefix = "#"
}

extension Payer {
    /// The tree of instances below this root.
    package static func tree(_ root: Key) -> Payer { Payer(kind: 0, root) }
    /// The start timers of this definition.
    package static func startTimers(definition: Key) -> Payer { Payer(kind: 1, definition) }

    /// The batch operation itself. What follows from its items is paid for by their instances.
    static func batch(_ operation: Key) -> Payer { Payer(kind: 2, operation) }

    /// Nil for others.
    var root: Key? { kind == 0 ? key : nil }
}

extension Effect {
    /// One more job may be activated by those who wait for this type.
    static func jobsAvailable(type: String, tenantID: String) -> Effect { .available(Topic(type, tenantID: tenantID)) }
}
