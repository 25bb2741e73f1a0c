/// Collects the bytes of one HTTP/1.1 response and finds its end: by `Content-Length`, by chunks, or at once where the
/// status allows no body (RFC 9112, section 6.3). It makes no strings, because load generators use it.
struct ResponseBuffer {
    /// A complete response. Its ranges are those of the buffer.
    struct Response {
        var status = 0
        var head = 0..<0
        var body = 0..<0
        /// The server closes the connection after this response.
        var isLast = false
    }

    private static let byteLimit = 256 << 20
    private static let headLimit = 64 << 10

    private var storage = [UInt8](repeating: 0, count: 16 << 10)
    private var end = 0

    /// Lets `read` fill free space, and returns its result, which is that of `recv`.
    mutating func fill(_ read: (UnsafeMutableRawBufferPointer) -> Int) -> Int {
        if self.end == self.storage.count { self.storage += [UInt8](repeating: 0, count: self.end) }
        let end = self.end
        let count = self.storage.withUnsafeMutableBytes { read(UnsafeMutableRawBufferPointer(rebasing: $0[end...])) }
        self.end += max(0, count)
        return count
    }

    mutating func removeAll() { self.end = 0 }

    /// The response, once all of it is here.
    /// - Throws: if it is malformed, or more follows.
    mutating func response() throws(HTTPFailure) -> Response? {
        guard self.end <= Self.byteLimit else { throw .noAnswer("the response is larger than 256 MiB") }
        let end = self.end
        let result = self.storage.withUnsafeMutableBytes { storage in
            Result { () throws(HTTPFailure) in try Self.parse(UnsafeMutableRawBufferPointer(rebasing: storage[..<end]))
            }
        }
        return try result.get()
    }

    /// Their names are in lower case.
    func headers(of response: Response) -> [(name: String, value: String)] {
        String(decoding: self.storage[response.head], as: UTF8.self).split(separator: "\r\n").dropFirst().map { line in
            let name = line.prefix { $0 != ":" }
            return (name.lowercased(), String(line.dropFirst(name.count + 1).drop { $0 == " " }))
        }
    }

    /// Gives the body to `use`, and makes the buffer ready for the next response.
    mutating func consume<Value>(_ response: Response, _ use: (UnsafeRawBufferPointer) throws -> Value) rethrows
        -> Value
    {
        self.end = 0
        return try self.storage.withUnsafeBytes { try use(UnsafeRawBufferPointer(rebasing: $0[response.body])) }
    }

    private static func parse(_ space: UnsafeMutableRawBufferPointer, from start: Int = 0) throws(HTTPFailure)
        -> Response?
    {
        let bytes = UnsafeRawBufferPointer(space)
        guard let blank = ByteSearch.first("\r\n\r\n", in: bytes, from: start) else {
            guard bytes.count < Self.headLimit else { throw .noAnswer("the header is longer than 64 KiB") }
            return nil
        }
        guard blank >= start + 12, ByteSearch.first("HTTP/1.1 ", in: bytes, from: start) == start,
            let status = Self.decimal(bytes[start + 9..<start + 12])
        else { throw .noAnswer("the status line is malformed") }
        if status == 100 { return try Self.parse(space, from: blank + 4) }
        var response = Response(status: status, head: start..<blank)
        var (length, isChunked, position) = (Int?.none, false, start)
        while position < blank {
            let line = bytes[position..<(ByteSearch.first("\r\n", in: bytes, from: position) ?? blank)]
            if let value = Self.value(of: "content-length:", in: line) { length = Self.decimal(value) }
            if let value = Self.value(of: "transfer-encoding:", in: line) { isChunked = Self.starts(value, "chunked") }
            if let value = Self.value(of: "connection:", in: line) { response.isLast = Self.starts(value, "close") }
            position = line.endIndex + 2
        }
        if status == 204 || status == 304 { (length, isChunked) = (0, false) }
        var end = blank + 4
        if isChunked {
            guard let chunks = try Self.chunks(in: bytes, end: &end) else { return nil }
            response.body = Self.join(chunks, at: blank + 4, in: space)
        } else {
            guard let length else { throw .noAnswer("the response has no valid length") }
            response.body = end..<end + length
            end += length
        }
        guard end >= bytes.count else { throw .noAnswer("further bytes follow the response") }
        return end == bytes.count ? response : nil
    }

    private static func value(of name: StaticString, in line: Slice<UnsafeRawBufferPointer>)
        -> Slice<UnsafeRawBufferPointer>?
    {
        Self.starts(line, name) ? line.dropFirst(name.utf8CodeUnitCount).drop { $0 == 0x20 || $0 == 0x09 } : nil
    }

    /// Ignores case. `text` is in lower case.
    private static func starts(_ bytes: Slice<UnsafeRawBufferPointer>, _ text: StaticString) -> Bool {
        bytes.starts(with: UnsafeBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount)) { $0 | 32 == $1 }
    }

    private static func decimal(_ digits: Slice<UnsafeRawBufferPointer>) -> Int? {
        guard (1...12).contains(digits.count), digits.allSatisfy({ $0 &- 48 < 10 }) else { return nil }
        return digits.reduce(0) { $0 * 10 + Int($1 - 48) }
    }

    /// The ranges of all chunks, once the last one and the empty trailer are here. Moves `end` past them.
    private static func chunks(in bytes: UnsafeRawBufferPointer, end: inout Int) throws(HTTPFailure) -> [Range<Int>]? {
        var ranges: [Range<Int>] = []
        while let lineEnd = ByteSearch.first("\r\n", in: bytes, from: end) {
            let digits = String(decoding: bytes[end..<lineEnd].prefix { $0 != UInt8(ascii: ";") }, as: UTF8.self)
            guard let size = Int(digits, radix: 16), (0..<Self.byteLimit).contains(size) else {
                throw .noAnswer("a chunk has no valid size")
            }
            end = lineEnd + size + 4
            guard end <= bytes.count else { return nil }
            guard bytes[end - 2] == 13, bytes[end - 1] == 10 else { throw .noAnswer("a chunk exceeds its size") }
            if size == 0 { return ranges }
            ranges.append(lineEnd + 2..<end - 2)
        }
        return nil
    }

    /// Moves the chunks together, and returns where they are now.
    private static func join(_ chunks: [Range<Int>], at start: Int, in space: UnsafeMutableRawBufferPointer)
        -> Range<Int>
    {
        var end = start
        for chunk in chunks {
            let target = UnsafeMutableRawBufferPointer(rebasing: space[end...])
            target.copyMemory(from: UnsafeRawBufferPointer(rebasing: space[chunk]))
            end += chunk.count
        }
        return start..<end
    }
}
