package import Basics
package import Records

/// A command of any kind with its requester. Between nodes it is prefixed by its number and the requester; `Catalogue`
/// reads it.
package struct Command: Sendable {
    package let content: any CommandKind
    package var requester: Requester
    /// The `traceparent` of its request. Like the requester, it is not part of the command's hash.
    package var traceParent: String?
    /// Its `CommandHash`, if that is known without encoding it.
    fileprivate var knownHash: Int64?

    package init(_ content: any CommandKind, by requester: Requester = Requester()) {
        self.content = content
        self.requester = requester
    }

    /// A command that was decoded from `encoded`. Hashing those bytes gives the same hash as on its sender.
    init(_ content: any CommandKind, by requester: Requester, encoded: ArraySlice<UInt8>) {
        self.init(content, by: requester)
        var head = ByteWriter(reserving: 4)
        head.write(kind: number)
        knownHash = StableHash.extending(StableHash.of(head.bytes), by: encoded)
    }

    /// Caches the hash if the crash mark uses it, since the receipt needs it again.
    package mutating func keepHashIfMarked() {
        if knownHash == nil, case .command = content.culprit { knownHash = CommandHash.of(self) }
    }

    package var number: UInt16 { type(of: content).number }
    package var name: String { type(of: content).name }

    /// The command, if it is of this kind.
    package func `as`<Kind: CommandKind>(_ kind: Kind.Type) -> Kind? {
        number == Kind.number ? content as? Kind : nil
    }

    package var group: GroupID { content.group }
    package var tenantID: String { requester.tenantID ?? content.tenantID }
    package var lane: RequestLane { content.lane }

    package func write(to writer: inout ByteWriter) {
        writer.writeVersioned {
            $0.write(kind: number)
            requester.write(to: &$0)
            content.write(to: &$0)
            var traceParent = traceParent
            $0.field("traceParent", &traceParent, since: 3)
        }
    }

    /// Why a cluster of this feature level cannot take the command; nil if it can. Encodes the command, so ask only
    /// while the level is below the supported one.
    package func refusal(at level: FeatureLevel) -> Rejection? {
        let needed = max(type(of: content).since, FeatureLevel(neededBy: content))
        return needed > level ? Rejection(needs: needed, has: level) : nil
    }
}

extension Command: Hashable {
    package static func == (left: Command, right: Command) -> Bool {
        left.requester == right.requester && AnyHashable(left.content) == AnyHashable(right.content)
    }

    package func hash(into hasher: inout Hasher) {
        hasher.combine(number)
        content.hash(into: &hasher)
    }
}

extension Command: CustomStringConvertible {
    package var description: String { "\(content)" }
}

/// A hash of a command that is the same on every node and after a restart, and independent of its requester.
package enum CommandHash {
    /// In a receipt that was imported from a release with other hashes. It matches every command.
    package static let unknown: Int64 = 0

    package static func of(_ command: Command) -> Int64 {
        if let known = command.knownHash { return known }
        var writer = ByteWriter()
        writer.writeVersioned {
            $0.write(kind: command.number)
            command.content.write(to: &$0)
        }
        return StableHash.of(writer.bytes)
    }
}

/// A hash that is the same on every machine and in every release (FNV-1a, 64 bits).
package enum StableHash {
    package static func of(_ bytes: [UInt8]) -> Int64 {
        extending(Int64(bitPattern: 0xcbf2_9ce4_8422_2325), by: bytes[...])
    }

    /// The hash of the bytes that `start` is the hash of, followed by these.
    static func extending(_ start: Int64, by bytes: ArraySlice<UInt8>) -> Int64 {
        var hash = UInt64(bitPattern: start)
        for byte in bytes {
            hash ^= UInt64(byte)
            hash = hash &* 0x100_0000_01b3
        }
        return Int64(bitPattern: hash)
    }
}
