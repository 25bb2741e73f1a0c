import Glibc

/// Bytes that are read once, from the first to the last.
package protocol ByteSource: AnyObject {
    /// Passes `count` bytes to `take` in chunks; fewer only at the end.
    func read(_ count: Int, into take: (UnsafeRawBufferPointer) -> Void) async throws
}

extension ByteSource {
    /// Appends until `bytes` has `count` bytes, or the source ends.
    package func fill(_ bytes: inout [UInt8], to count: Int) async throws {
        try await self.read(count - bytes.count) { bytes.append(contentsOf: $0.assumingMemoryBound(to: UInt8.self)) }
    }
}

/// The body of a request to a route with `BodyUse.stream`, whether it was buffered or is still arriving.
package final class BodyReader: ByteSource {
    private let pipe: BodyPipe?
    private var pieces: ArraySlice<[UInt8]> = []
    /// What has not been read of the current piece.
    private var piece: ArraySlice<UInt8>

    package init(_ request: Request) {
        self.pipe = request.pipe
        self.piece = request.body[...]
    }

    package func read(_ count: Int, into take: (UnsafeRawBufferPointer) -> Void) async throws {
        var wanted = count
        while wanted > 0 {
            if self.piece.isEmpty {
                if self.pieces.isEmpty { self.pieces = try await self.pipe?.next()[...] ?? [] }
                guard let next = self.pieces.popFirst() else { return }
                self.piece = next[...]
            }
            let taken = self.piece.prefix(wanted)
            taken.withUnsafeBytes(take)
            self.piece = self.piece.dropFirst(taken.count)
            wanted -= taken.count
        }
    }
}

/// Reads a `multipart/form-data` body part by part, without buffering a whole part. As a `ByteSource` it yields the
/// current part.
package final class PartReader: ByteSource {
    package struct Head {
        package var name = ""
        package var fileName: String?
        /// By their names in lower case.
        package var headers: [String: String] = [:]

        package var contentType: String? { self.headers["content-type"] }
    }

    private static let windowBytes = 256 << 10
    private static let headBytes = 8 << 10
    private static let lineEnd: [UInt8] = [0x0D, 0x0A]

    private let source: any ByteSource
    private let delimiter: [UInt8]
    /// The first delimiter needs no line before it.
    private var window = PartReader.lineEnd
    private var position = 0
    private var isAtDelimiter = false

    package init(_ source: any ByteSource, contentType: String?) throws(Problem) {
        self.source = source
        self.delimiter = Self.lineEnd + Array("--\(try MultipartBody.boundary(contentType))".utf8)
    }

    /// Advances to the next part; nil after the last. The previous part must have been read to its end.
    package func next() async throws -> Head? {
        var preamble: [UInt8] = []
        try await self.fill(&preamble, to: Self.headBytes)
        guard self.isAtDelimiter else {
            throw Problem.invalid("The multipart body has other bytes where its boundary belongs")
        }
        try await self.load(Self.headBytes)
        self.position += self.delimiter.count
        if self.window[self.position...].starts(with: "--".utf8) { return nil }
        guard let end = self.find(Self.lineEnd + Self.lineEnd), end - self.position <= Self.headBytes else {
            throw Problem.invalid("A part's header must end with an empty line within \(Self.headBytes) bytes")
        }
        var head = Head()
        for line in self.window[self.position..<end].split(whereSeparator: Self.lineEnd.contains) {
            let field = MultipartBody.text(ofHeader: line).split(separator: ":", maxSplits: 1)
            guard field.count == 2 else { continue }
            head.headers[field[0].lowercased()] = String(field[1].drop { $0 == " " })
            guard field[0].lowercased() == "content-disposition" else { continue }
            let parameters = HeaderValue(String(field[1])).parameters
            head.name = parameters.first { $0.name == "name" }?.value ?? ""
            head.fileName = parameters.first { $0.name == "filename" }?.value
        }
        (self.position, self.isAtDelimiter) = (end + 4, false)
        return head
    }

    package func read(_ count: Int, into take: (UnsafeRawBufferPointer) -> Void) async throws {
        var wanted = count
        while wanted > 0, !self.isAtDelimiter {
            try await self.load(self.delimiter.count)
            let found = self.find(self.delimiter)
            // The end of the window may be the beginning of a delimiter.
            let end = found ?? self.window.count - self.delimiter.count + 1
            guard found != nil || end > self.position else {
                throw Problem.invalid("The multipart body ends without its closing boundary")
            }
            let taken = min(end - self.position, wanted)
            self.window[self.position..<self.position + taken].withUnsafeBytes(take)
            wanted -= taken
            self.position += taken
            self.isAtDelimiter = self.position == found
        }
    }

    /// Reads the epilogue after the last part.
    package func finish() async throws {
        var epilogue: [UInt8] = []
        try await self.source.fill(&epilogue, to: Self.headBytes)
    }

    /// Fills the window to `count` bytes, unless the body ends first.
    private func load(_ count: Int) async throws {
        guard self.window.count - self.position < count else { return }
        var window = Array(self.window[self.position...])
        try await self.source.fill(&window, to: Self.windowBytes)
        (self.window, self.position) = (window, 0)
    }

    private func find(_ wanted: [UInt8]) -> Int? {
        self.window.withUnsafeBytes { window in
            guard let start = window.baseAddress else { return nil }
            var place = self.position
            while window.count - place >= wanted.count,
                let hit = memchr(start + place, Int32(wanted[0]), window.count - place - wanted.count + 1)
            {
                place = UnsafeRawPointer(hit) - start
                if memcmp(hit, wanted, wanted.count) == 0 { return place }
                place += 1
            }
            return nil
        }
    }
}
