import Shares

/// One line from a client.
struct FTPCommand {
    /// In capitals.
    let verb: String
    /// All that follows the first space: a name may begin or end with spaces.
    let argument: String

    init(_ line: [UInt8]) {
        // Clients put Telnet's signals before ABOR.
        var bytes = line.drop { $0 >= 0xF0 }
        if bytes.last == UInt8(ascii: "\r") { bytes.removeLast() }
        let word = bytes.prefix { $0 != UInt8(ascii: " ") }
        verb = String(decoding: word.map { (0x61...0x7A).contains($0) ? $0 - 0x20 : $0 }, as: UTF8.self)
        let rest = bytes.dropFirst(word.count + 1)
        // Older systems send ISO 8859-1.
        argument = String(validating: rest, as: UTF8.self) ?? String(rest.map { Character(Unicode.Scalar($0)) })
    }
}

/// The server's reply to a command. After the code 421 it closes the connection.
struct Reply: Error {
    let code: Int
    let text: String
    /// The inner lines of a reply that has several.
    var details: [String] = []

    init(_ code: Int, _ text: String, details: [String] = []) {
        (self.code, self.text, self.details) = (code, text, details)
    }

    /// - Parameter isTransfer: whether the command stores or sends content.
    init(_ error: ShareError, isTransfer: Bool = false) {
        let code =
            switch error.kind {
            case .invalid: isTransfer ? 553 : 501
            case .unauthorized: 421
            case .forbidden, .notFound, .exists, .conflict, .conditionFailed: 550
            case .locked, .throttled: 450
            case .tooLarge, .noSpace: 552
            case .timedOut: 426
            case .unavailable, .unknownOutcome, .failed: 451
            }
        self.init(code, error.description)
    }

    var bytes: [UInt8] {
        let lines =
            details.isEmpty ? ["\(code) \(text)"] : ["\(code)-\(text)"] + details.map { " " + $0 } + ["\(code) End"]
        return lines.flatMap { line in line.utf8.map { $0 < 0x20 ? UInt8(ascii: "?") : $0 } + "\r\n".utf8 }
    }
}
