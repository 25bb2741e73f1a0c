import Basics
import Records
package import StateMachine

/// Names as paths. That of a folder ends with a slash, and the empty one is the collection's own.
extension ObjectName {
    private static let slash = UInt8(ascii: "/")
    private static let temporaryEndings = [".tmp", ".temp", ".part", ".partial", ".filepart", ".crdownload", "~"]

    package var isFolder: Bool { name.utf8.last ?? Self.slash == Self.slash }

    /// Nil for a collection.
    var parent: ObjectName? {
        guard !name.isEmpty else { return nil }
        let bytes = name.utf8.dropLast()
        let folder = bytes.lastIndex(of: Self.slash).map { String(decoding: bytes[...$0], as: UTF8.self) }
        return ObjectName(folder ?? "", in: collection, tenantID: tenantID)
    }

    package func appending(_ rest: String) -> ObjectName { ObjectName(name + rest, in: collection, tenantID: tenantID) }

    package func isSame(as other: ObjectName) -> Bool { contains(other) && name.utf8.count == other.name.utf8.count }

    /// Whether the other is the same, or lies in this folder at any depth.
    package func contains(_ other: ObjectName) -> Bool {
        guard tenantID == other.tenantID, collection == other.collection else { return false }
        return isFolder ? other.name.utf8.starts(with: name.utf8) : name.hasSameBytes(as: other.name)
    }

    /// Whether clients use such a name for unfinished uploads or for their own bookkeeping.
    var isTemporary: Bool {
        let parts = name.utf8.split(separator: Self.slash)
        let last = parts.last.map { String(decoding: $0, as: UTF8.self).lowercased() } ?? ""
        return parts.contains { $0.first == UInt8(ascii: ".") || $0.first == UInt8(ascii: "~") }
            || Self.temporaryEndings.contains { last.hasSuffix($0) } || ["thumbs.db", "desktop.ini"].contains(last)
    }

    /// Where somebody's interrupted upload of this file is kept, as version 0. No path leads to such a name.
    package func partial(of subject: String?) -> ObjectName {
        let hash = Digest.hexadecimal(Digest.of(Array("\(name)\n\(subject ?? "")".utf8)))
        return ObjectName("/incomplete/\(hash)", in: collection, tenantID: tenantID)
    }

    /// Like `check`, but the collection itself passes too.
    package func checkPath() throws(Rejection) {
        if name.isEmpty { try CollectionRecord.check(name: collection) } else { try check() }
    }
}
