import Basics
import JobKit
import MailTransport

/// What a watcher does with a folder. Mails are named by their UID, and never marked as read.
extension IMAPSession {
    /// - Returns: the folder's UIDVALIDITY, which changes when its mails get other UIDs, and the UID of its next mail.
    func open(_ folder: String, isReadOnly: Bool) throws -> (validity: Int64, nextUID: Int64?) {
        var (validity, nextUID): (Int64?, Int64?)
        try require("\(isReadOnly ? "EXAMINE" : "SELECT") \(Self.name(folder))", "open the folder \(quoted(folder))") {
            words in
            if words.starts(with: ["OK", "UIDVALIDITY"]) { validity = words.number(after: "UIDVALIDITY") }
            if words.starts(with: ["OK", "UIDNEXT"]) { nextUID = words.number(after: "UIDNEXT") }
        }
        guard let validity else { throw MailFailure("IMAP", "\(server) has no UIDVALIDITY for \(quoted(folder))") }
        hasNews = false
        return (validity, nextUID)
    }

    /// In ascending order, and without mails that are marked as deleted.
    func search(_ criteria: String) throws -> [Int64] {
        var found: [Int64] = []
        try require("UID SEARCH UNDELETED \(criteria)", "search the folder") { words in
            if words.first == "SEARCH" { found += words.compactMap { UInt32($0).map { Int64($0) } } }
        }
        return found.sorted()
    }

    /// Those of these mails that are still there.
    func remaining(of uids: Set<Int64>) throws -> Set<Int64> {
        uids.isEmpty
            ? [] : uids.intersection(try search("UID " + uids.sorted().map(String.init).joined(separator: ",")))
    }

    /// Nil if the server does not report it.
    func size(of uid: Int64) throws -> Int? {
        var size: Int64?
        try require("UID FETCH \(uid) (RFC822.SIZE)", "describe the mail with the UID \(uid)") { words in
            if words.number(after: "UID") == uid { size = words.number(after: "RFC822.SIZE") ?? size }
        }
        return size.map { Int($0) }
    }

    /// Delivers a mail in pieces.
    ///
    /// - Returns: false if it is gone.
    func fetch(_ uid: Int64, onlyHeaders: Bool, _ take: ([UInt8]) throws -> Void) throws -> Bool {
        var isFound = false
        let command = "UID FETCH \(uid) (BODY.PEEK[\(onlyHeaders ? "HEADER" : "")])"
        try require(command, "send the mail with the UID \(uid)") { words in
            isFound = isFound || words.contains("FETCH") && words.contains("BODY") && !words.contains("NIL")
        } body: { piece in
            try take(piece)
        }
        return isFound
    }

    /// Creates the folder if it is missing.
    func move(_ uid: Int64, to folder: String) throws {
        let command = "UID \(offers("MOVE") ? "MOVE" : "COPY") \(uid) \(Self.name(folder))"
        let purpose = "move the mail with the UID \(uid) to \(quoted(folder))"
        if try !run(command).isOK {
            if try run("CREATE \(Self.name(folder))").isOK { _ = try run("SUBSCRIBE \(Self.name(folder))") }
            try require(command, purpose)
        }
        guard !offers("MOVE") else { return }
        try require("UID STORE \(uid) +FLAGS.SILENT (\\Deleted)", purpose)
        // A plain EXPUNGE would also remove mails that somebody else has marked.
        if offers("UIDPLUS") { try require("UID EXPUNGE \(uid)", purpose) }
    }

    /// Quoted, and in the modified UTF-7 of RFC 3501, section 5.1.3.
    private static func name(_ folder: String) -> String {
        var (text, waiting) = ("", [UInt8]())
        func flush() {
            guard !waiting.isEmpty else { return }
            text += "&" + Base64.encode(waiting).replacing("/", with: ",").filter { $0 != "=" } + "-"
            waiting = []
        }
        for unit in folder.utf16 {
            guard (32..<127).contains(unit) else {
                waiting += [UInt8(unit >> 8), UInt8(unit & 255)]
                continue
            }
            flush()
            let character = String(Unicode.Scalar(UInt8(unit)))
            text += ["&": "&-", "\"": "\\\"", "\\": "\\\\"][character] ?? character
        }
        flush()
        return "\"\(text)\""
    }
}

extension [Substring] {
    fileprivate func number(after word: Substring) -> Int64? {
        firstIndex(of: word).flatMap { dropFirst($0 + 1).first }.flatMap { Int64($0) }
    }
}
