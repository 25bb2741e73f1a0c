import Basics

/// Input that has not been parsed yet. It holds no memory while it is empty.
struct LineBuffer {
    private(set) var unread: ArraySlice<UInt8> = []
    /// How much of an incomplete line has been checked, so that a line that trickles in is read once.
    private var checkedCount = 0

    static func isLineEnd(_ byte: UInt8) -> Bool { byte == 0x0D || byte == 0x0A }

    mutating func append(_ bytes: some Collection<UInt8>) {
        // A slice would keep what has been read already.
        if self.unread.startIndex > 0 { self.unread = Array(self.unread)[...] }
        self.unread.append(contentsOf: bytes)
    }

    mutating func skipLineEnds() {
        while let first = self.unread.first, Self.isLineEnd(first) { self.drop(1) }
    }

    /// - Returns: nil if there is nothing.
    mutating func take(upTo limit: Int) -> [UInt8]? {
        guard !self.unread.isEmpty else { return nil }
        let bytes = Array(self.unread.prefix(limit))
        self.drop(bytes.count)
        return bytes
    }

    /// The next line without its CRLF; nil if it is incomplete.
    ///
    /// - Throws: `tooLong` beyond the limit; `invalid` for a control character, such as CR or LF alone.
    mutating func line(upTo limit: Int, else tooLong: MalformedRequest) throws(MalformedRequest) -> ArraySlice<UInt8>? {
        self.checkedCount = self.unread.withUnsafeBufferPointer { [checkedCount] bytes in
            var count = checkedCount
            while count < bytes.count, HeaderSyntax.isValue(bytes[count]) { count += 1 }
            return count
        }
        guard self.checkedCount <= limit else { throw tooLong }
        let end = self.unread.dropFirst(self.checkedCount).prefix(2)
        guard end.first ?? 0x0D == 0x0D else { throw .invalid }
        guard end.count == 2 else { return nil }
        guard end.last == 0x0A else { throw .invalid }
        let line = self.unread.prefix(self.checkedCount)
        self.drop(line.count + 2)
        return line
    }

    private mutating func drop(_ count: Int) {
        self.unread = count == self.unread.count ? [] : self.unread.dropFirst(count)
        self.checkedCount = 0
    }
}
