/// What a stream has yet to send. It is encrypted one piece at a time, so a large write is never held twice.
struct PendingOutput {
    typealias Completion = (Bool) -> Void

    private struct Write {
        let bytes: [UInt8]
        /// False for a write from before TLS was started.
        let needsEncryption: Bool
        let completion: Completion?
    }

    private static let pieceBytes = 64 << 10

    /// The bytes that go to the socket next.
    private(set) var piece: ArraySlice<UInt8> = []
    /// Of the writes that end with this piece.
    private var completions: [Completion] = []
    private var writes = Queue<Write>()
    /// How much of the first write is encrypted.
    private var offset = 0
    private var queuedBytes = 0

    var byteCount: Int { self.queuedBytes + self.piece.count }
    var isEmpty: Bool { self.piece.isEmpty && self.writes.isEmpty }

    mutating func append(_ bytes: [UInt8], needsEncryption: Bool, completion: Completion?) {
        self.writes.append(Write(bytes: bytes, needsEncryption: needsEncryption, completion: completion))
        self.queuedBytes += bytes.count
    }

    /// Records that the kernel has taken the start of the piece. Returns the completions that are due.
    mutating func sent(_ count: Int) -> [Completion] {
        self.piece.removeFirst(count)
        guard self.piece.isEmpty else { return [] }
        self.piece = []
        return exchange(&self.completions, with: [])
    }

    /// Prepares a piece unless there is one. It is empty if it only completes empty writes.
    ///
    /// - Returns: false if there is nothing to send now.
    mutating func prepare(with tls: TLSEngine?) throws(TLSFailure) -> Bool {
        guard self.piece.isEmpty else { return true }
        if let write = self.writes.first, !write.needsEncryption {
            self.piece = write.bytes[...]
            self.queuedBytes -= write.bytes.count
            self.finishFirstWrite()
            return true
        }
        guard let tls else { return false }
        var room = Self.pieceBytes
        while tls.isSecured, room > 0, let write = self.writes.first {
            let part = write.bytes[self.offset...].prefix(room)
            try tls.write(part)
            room -= part.count
            self.offset += part.count
            self.queuedBytes -= part.count
            if self.offset == write.bytes.count { self.finishFirstWrite() }
        }
        self.piece = tls.takeOutput()[...]
        return !self.piece.isEmpty || !self.completions.isEmpty
    }

    /// Drops everything, and returns the completions.
    mutating func removeAll() -> [Completion] {
        while !self.writes.isEmpty { self.finishFirstWrite() }
        self.queuedBytes = 0
        return self.sent(self.piece.count)
    }

    private mutating func finishFirstWrite() {
        if let completion = self.writes.popFirst()?.completion { self.completions.append(completion) }
        self.offset = 0
    }
}
