import Foundation
import JSON

/// How far a folder has been read.
///
/// When the folder's UIDVALIDITY changes, its mails are read again, and the schedule drops those that it remembers. It
/// does not remember old ones, so mails that arrived well before the last complete scan are left out.
struct MailboxCursor: Sendable {
    private static let daySeconds = 86_400.0

    /// Days since 1970.
    static var today: Int64 { Int64(Date().timeIntervalSince1970 / daySeconds) }

    private let user: String
    /// The UIDVALIDITY with the host, because many servers use the same one.
    private(set) var validity: String?
    /// The mails up to this one have been read.
    var uid: Int64
    /// Those of them that could not be delivered, and are tried again.
    var undelivered: Set<Int64>
    /// Those that have their runs, and are still to be moved. No other mail is ever moved.
    var unmoved: Set<Int64>
    /// The highest UID that the folder had when its validity was first seen; 0 once that is reached.
    private(set) var rescanThrough: Int64
    /// The last day on which no mail was waiting. A day, so that a quiet folder causes one write a day.
    private var completeOn: Int64?

    /// Another user's cursor counts as none.
    init(_ stored: JSONValue, user: String) {
        self.user = user
        let value = stored.objectValue?["user"] == .string(user) ? stored : .null
        func number(_ name: String) -> Int64? { value.objectValue?[name]?.int64Value }
        func numbers(_ name: String) -> Set<Int64>? {
            value.objectValue?[name]?.arrayValue.map { Set($0.compactMap(\.int64Value)) }
        }
        (validity, uid) = (value.objectValue?["validity"]?.stringValue, number("readThrough") ?? number("uid") ?? 0)
        undelivered = numbers("undelivered") ?? []
        // Release 0.2.0 moved each mail before it read the next.
        unmoved = numbers("unmoved") ?? (uid > 0 ? [uid] : [])
        (rescanThrough, completeOn) = (number("rescanThrough") ?? 0, number("completeOn"))
    }

    var json: JSONValue {
        JSONValue(members: [
            // A runner of release 0.2.0 takes all mails up to `uid` for delivered.
            "uid": .int(undelivered.min().map { $0 - 1 } ?? uid), "readThrough": .int(uid),
            "undelivered": .array(undelivered.sorted().map { .int($0) }),
            "unmoved": .array(unmoved.sorted().map { .int($0) }), "user": .string(user),
            "validity": validity.map { .string($0) } ?? .null, "rescanThrough": .int(rescanThrough),
            "completeOn": completeOn.map { .int($0) } ?? .null,
        ])
    }

    mutating func restart(validity: String, highestUID: Int64) {
        (self.validity, uid, rescanThrough) = (validity, 0, highestUID)
        (undelivered, unmoved) = ([], [])
    }

    mutating func finish(on day: Int64) { (uid, rescanThrough, completeOn) = (max(uid, rescanThrough), 0, day) }

    /// The first day of arrival that a rescan covers, as IMAP writes it. It allows for the server's time zone.
    var rescanSince: String? {
        guard rescanThrough > 0, let completeOn else { return nil }
        let format = DateFormatter()
        format.locale = Locale(identifier: "en_US_POSIX")
        format.timeZone = .gmt
        format.dateFormat = "d-MMM-yyyy"
        return format.string(from: Date(timeIntervalSince1970: Double(completeOn - 1) * Self.daySeconds))
    }
}
