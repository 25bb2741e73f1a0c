package import Basics
package import Records

/// How many groups of instances a cluster has. Groups are numbered from 1 and come into service in that order, so four
/// counts that only grow give the stage of each (`docs/internals/groups.md`).
package struct GroupCounts: Hashable, Sendable {
    /// Each group has its own files, and one node may host all of them.
    package static let limit = 1_024

    /// Those that the cluster was founded with.
    package let founded: Int
    /// Those that take new instances.
    package var serving: Int
    /// Those that have all definitions: searches and workers go to them.
    package var visible: Int
    package var total: Int

    package init(founded: Int) {
        self.founded = founded
        (serving, visible, total) = (founded, founded, founded)
    }

    package var isValid: Bool {
        1 <= founded && founded <= serving && serving <= visible && visible <= total && total <= Self.limit
    }

    /// Whether a cluster can get from those counts to these.
    package func follows(_ earlier: GroupCounts) -> Bool {
        isValid && founded == earlier.founded && serving >= earlier.serving && visible >= earlier.visible
            && total >= earlier.total
    }

    /// The groups from 1 to `count`.
    package static func groups(_ count: Int) -> [GroupID] { (0..<count).map { GroupID(UInt32($0 + 1)) } }

    // MARK: Idempotency keys of activations

    /// The group that is asked first for a request with this idempotency key. It never changes.
    package func firstHome(ofKey key: String) -> GroupID {
        GroupID(UInt32(StableHash.of(Array(key.utf8)).magnitude % UInt64(founded)) + 1)
    }

    /// The group that took the key over from `group`; nil while `group` has it. The nth group takes one key in n from
    /// all before it, so keys stay evenly spread, and the way of a key only ever gets longer at its end.
    package func nextHome(ofKey key: String, after group: GroupID) -> GroupID? {
        let first = max(founded, Int(group.rawValue)) + 1
        let hash = UInt64(bitPattern: StableHash.of(Array(key.utf8)))
        return stride(from: first, through: serving, by: 1).first { number in
            // Hashed again with the number first, or the draws for different groups would depend on each other.
            let draw = StableHash.of(Array("\(number):\(hash)".utf8)).magnitude >> 16
            return draw % UInt64(number) == 0
        }.map { GroupID(UInt32($0)) }
    }
}

extension GroupCounts: PackedValue {
    package func write(to writer: inout ByteWriter) {
        for count in [founded, serving, visible, total] { writer.write(count) }
    }

    package init(from reader: inout ByteReader) throws {
        self.init(founded: try reader.int())
        (serving, visible, total) = (try reader.int(), try reader.int(), try reader.int())
        guard isValid else {
            throw DecodingFailure("Expected rising counts of 1 to \(Self.limit) groups, but got \(self)")
        }
    }
}
