package import Basics

/// Why a request cannot be read. Nothing that follows it on the connection can be trusted.
package enum MalformedRequest: Int, Error {
    case invalid = 400
    case headTooLarge = 431
    case unknownTransferCoding = 501

    package var status: Int { self.rawValue }
}

/// Reads the HTTP/1.1 requests of one connection (RFC 9112). It refuses whatever a proxy in front of the server might
/// have read differently, and its results do not depend on how the input is split.
package struct RequestParser {
    package enum Part {
        case head(RequestHead)
        case body([UInt8])
        /// Trailers are checked and dropped.
        case end
    }

    private enum State {
        case requestLine
        case headers
        case body(remaining: Int)
        case chunkSize
        case chunk(remaining: Int)
        case chunkEnd
        case trailers
        case failed(MalformedRequest)
    }

    /// What a line may have besides the bytes that count against the limit: the method, the version and separators.
    private static let lineOverhead = 64
    private static let chunkLineBytes = 4 << 10

    private let byteLimit: Int
    private let fieldLimit: Int
    private var input = LineBuffer()
    private var state = State.requestLine
    private var head = RequestHead(method: .GET, target: "")
    private var byteCount = 0
    private var fieldCount = 0

    /// - Parameters:
    ///   - byteLimit: for a request's target, headers and trailers together.
    ///   - fieldLimit: for the number of its headers and trailers.
    package init(byteLimit: Int, fieldLimit: Int) {
        self.byteLimit = byteLimit
        self.fieldLimit = fieldLimit
    }

    /// Whether `next` has more to read than the empty line that some clients send after a request.
    package var hasInput: Bool { self.input.unread.count > 2 || !self.input.unread.allSatisfy(LineBuffer.isLineEnd) }

    package var unreadCount: Int { self.input.unread.count }

    /// Whether the input would be cut off if it ended here, once `next` has no more.
    package var isWithinRequest: Bool { if case .requestLine = self.state { self.hasInput } else { true } }

    @_specialize(where Bytes == UnsafeBufferPointer<UInt8>)
    package mutating func append<Bytes: Collection<UInt8>>(_ bytes: Bytes) {
        if case .failed = self.state { return }
        self.input.append(bytes)
    }

    /// - Returns: nil if more input is needed.
    /// - Throws: the same error from then on.
    package mutating func next() throws(MalformedRequest) -> Part? {
        do {
            return try self.read()
        } catch {
            self.state = .failed(error)
            self.input = LineBuffer()
            throw error
        }
    }

    private mutating func read() throws(MalformedRequest) -> Part? {
        while true {
            switch self.state {
            case .requestLine:
                self.input.skipLineEnds()
                guard let line = try self.headLine() else { return nil }
                self.head = try RequestHead(requestLine: line)
                try self.count(self.head.target.utf8.count)
                self.state = .headers
            case .headers:
                guard let line = try self.headLine() else { return nil }
                guard !line.isEmpty else { return try self.endHead() }
                let field = try self.field(line)
                self.head.headers.add(name: field.name, value: field.value)
            case .body(remaining: 0): return self.endRequest()
            case .body(let remaining):
                guard let bytes = self.input.take(upTo: remaining) else { return nil }
                self.state = .body(remaining: remaining - bytes.count)
                return .body(bytes)
            case .chunkSize:
                guard let line = try self.input.line(upTo: Self.chunkLineBytes, else: .invalid) else { return nil }
                let size = try Self.chunkSize(line)
                self.state = size == 0 ? .trailers : .chunk(remaining: size)
            case .chunk(let remaining):
                guard let bytes = self.input.take(upTo: remaining) else { return nil }
                self.state = bytes.count == remaining ? .chunkEnd : .chunk(remaining: remaining - bytes.count)
                return .body(bytes)
            case .chunkEnd:
                guard try self.input.line(upTo: 0, else: .invalid) != nil else { return nil }
                self.state = .chunkSize
            case .trailers:
                guard let line = try self.headLine() else { return nil }
                guard !line.isEmpty else { return self.endRequest() }
                let name = try self.field(line).name.lowercased()
                guard name != "content-length", name != "transfer-encoding" else { throw .invalid }
            case .failed(let error): throw error
            }
        }
    }

    private mutating func headLine() throws(MalformedRequest) -> ArraySlice<UInt8>? {
        try self.input.line(upTo: self.byteLimit - self.byteCount + Self.lineOverhead, else: .headTooLarge)
    }

    private mutating func count(_ bytes: Int) throws(MalformedRequest) {
        self.byteCount += bytes
        guard self.byteCount <= self.byteLimit else { throw .headTooLarge }
    }

    /// A folded line is refused too, since no name begins with a blank.
    private mutating func field(_ line: ArraySlice<UInt8>) throws(MalformedRequest) -> HeaderList.Field {
        let name = line.prefix(while: HeaderSyntax.isToken)
        guard !name.isEmpty, line[name.endIndex...].first == UInt8(ascii: ":") else { throw .invalid }
        var value = line[(name.endIndex + 1)...].drop(while: HeaderSyntax.isBlank)
        while let last = value.last, HeaderSyntax.isBlank(last) { value = value.dropLast() }
        self.fieldCount += 1
        guard self.fieldCount <= self.fieldLimit else { throw .headTooLarge }
        try self.count(name.count + value.count)
        return (String(decoding: name, as: UTF8.self), String(decoding: value, as: UTF8.self))
    }

    private mutating func endHead() throws(MalformedRequest) -> Part {
        var head = exchange(&self.head, with: RequestHead(method: .GET, target: ""))
        self.state = try head.bodyLength().map { .body(remaining: $0) } ?? .chunkSize
        try head.resolveHost()
        return .head(head)
    }

    private mutating func endRequest() -> Part {
        self.state = .requestLine
        self.byteCount = 0
        self.fieldCount = 0
        return .end
    }

    /// Extensions are dropped.
    private static func chunkSize(_ line: ArraySlice<UInt8>) throws(MalformedRequest) -> Int {
        guard let size = Int(digits: line.prefix { $0 != UInt8(ascii: ";") }, radix: 16) else { throw .invalid }
        return size
    }
}
