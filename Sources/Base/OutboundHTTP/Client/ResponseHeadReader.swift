import Basics

/// Finds the final head among the lines that libcurl reports, which include interim responses and trailers. It refuses
/// heads whose body has no certain length, because libcurl would guess one.
struct ResponseHeadReader {
    /// For all lines of a response together.
    static let byteLimit = 256 << 10

    private var status: Int?
    private var fields: [(String, String)] = []
    private var byteCount = 0
    private(set) var isComplete = false
    /// Whether the body has an end of its own, rather than that of the connection.
    private(set) var isDelimited = false

    /// - Returns: the head, if this line completes it.
    mutating func read(_ bytes: some Collection<UInt8>) throws(OutboundFailure) -> ResponseInbox.Head? {
        byteCount += bytes.count
        guard byteCount <= Self.byteLimit else {
            throw Self.malformed("more than \(Self.byteLimit >> 10) KiB of headers")
        }
        guard !isComplete else { return nil }
        var line = ArraySlice(bytes)
        if line.last == UInt8(ascii: "\n") { line.removeLast() }
        if line.last == UInt8(ascii: "\r") { line.removeLast() }
        guard let status else {
            self.status = try Self.status(in: line)
            return nil
        }
        guard line.isEmpty else {
            try add(line)
            return nil
        }
        let headers = HeaderList(exchange(&fields, with: []))
        self.status = nil
        guard status >= 200 || status == 101 else { return nil }
        try Self.checkLength(headers)
        isComplete = true
        let isChunked = headers.members(of: "Transfer-Encoding").last?.lowercased() == "chunked"
        isDelimited = isChunked || headers.contains(name: "Content-Length") || status == 204 || status == 304
        return (status, headers)
    }

    private static func status(in line: ArraySlice<UInt8>) throws(OutboundFailure) -> Int {
        let code = line.split(separator: UInt8(ascii: " "), maxSplits: 2).dropFirst().first ?? []
        guard code.count == 3, let status = Int(text(code)), status >= 100 else { throw malformed("no valid status") }
        return status
    }

    private mutating func add(_ line: ArraySlice<UInt8>) throws(OutboundFailure) {
        guard line.allSatisfy(HeaderSyntax.isValue) else { throw Self.malformed("a control character in a header") }
        // A folded line continues the last value (RFC 9112, section 5.2).
        if line.first.map(HeaderSyntax.isBlank) == true, !fields.isEmpty {
            fields[fields.count - 1].1 += " " + Self.text(line)
            return
        }
        let name = line.prefix(while: HeaderSyntax.isToken)
        guard !name.isEmpty, line.dropFirst(name.count).first == UInt8(ascii: ":") else {
            throw Self.malformed("a malformed header")
        }
        fields.append((Self.text(name), Self.text(line.dropFirst(name.count + 1))))
    }

    private static func checkLength(_ headers: HeaderList) throws(OutboundFailure) {
        let lengths = headers["Content-Length"]
        guard let length = lengths.first else { return }
        guard lengths.count == 1, !headers.contains(name: "Transfer-Encoding") else {
            throw malformed("more than one length")
        }
        guard Int(length) != nil, length.first?.isNumber == true else { throw malformed("an invalid Content-Length") }
    }

    /// Without the blanks around it.
    private static func text(_ bytes: ArraySlice<UInt8>) -> String {
        var bytes = bytes.drop(while: HeaderSyntax.isBlank)
        while bytes.last.map(HeaderSyntax.isBlank) == true { bytes.removeLast() }
        return String(decoding: bytes, as: UTF8.self)
    }

    private static func malformed(_ what: String) -> OutboundFailure {
        OutboundFailure(.broken("the response has \(what)"), isUnsent: false)
    }
}
