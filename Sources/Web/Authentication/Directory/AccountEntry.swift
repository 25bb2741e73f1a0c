import Basics
import Foundation

/// What the common directories say of an account in its entry.
extension DirectoryConnection.Entry {
    /// Of Active Directory, which has bytes in it.
    private static let binaryID = "objectGUID"
    private static let textIDs = ["entryUUID", "nsUniqueId"]
    /// Active Directory counts tenths of microseconds from the year 1601.
    private static let secondsBefore1970 = 11_644_473_600.0

    static let accountAttributes =
        [binaryID] + textIDs + ["displayName", "cn", "mail"]
        + ["userAccountControl", "accountExpires", "nsAccountLock", "pwdAccountLockedTime"]

    /// Like `entryUUID=…`. It outlasts a rename, and is never given to another entry.
    var stableID: String? {
        if let bytes = values[Self.binaryID]?.first { return "\(Self.binaryID)=\(Digest.hexadecimal(bytes))" }
        return Self.textIDs.compactMap { name in self[name].map { "\(name)=\($0)" } }.first
    }

    /// Finds the entry with this `stableID`.
    static func filter(forID id: String) -> String {
        if let name = textIDs.first(where: { id.hasPrefix($0 + "=") }) {
            return "(\(name)=\(DirectoryConnection.escaped(String(id.dropFirst(name.count + 1)))))"
        }
        let digits = id.dropFirst(binaryID.count + 1).filter(\.isHexDigit).enumerated()
        return "(\(binaryID)=" + digits.map { ($0.offset % 2 == 0 ? "\\" : "") + String($0.element) }.joined() + ")"
    }

    /// Why nobody may use the account. A lockout after wrong passwords does not count, since anybody can cause one.
    var closure: String? {
        let isDisabled =
            (self["userAccountControl"].flatMap { Int64($0) } ?? 0) & 2 != 0
            || self["nsAccountLock"]?.lowercased() == "true" || self["pwdAccountLockedTime"] == "000001010000Z"
        if isDisabled { return "the account '\(name)' is disabled" }
        guard let end = self["accountExpires"].flatMap({ Double($0) }), end > 0,
            end / 1e7 - Self.secondsBefore1970 < Date().timeIntervalSince1970
        else { return nil }
        return "the account '\(name)' has expired"
    }
}
