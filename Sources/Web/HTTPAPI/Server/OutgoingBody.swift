/// A large response that is sent in pieces. If the client is slow, the rest moves to the spool.
actor OutgoingBody {
    /// A client that keeps up has received its response by then.
    private static let patience = Duration.milliseconds(100)

    /// The unsent data is here or in `pieces`.
    private var bytes: ArraySlice<UInt8> = []
    private var share: BodyBudget.Share?
    private var spool: Spool?
    /// In reverse, so that each is freed when it has been sent.
    private var pieces: [SpooledBody.Piece] = []

    init(_ bytes: [UInt8], share: BodyBudget.Share?, spool: Spool?) {
        self.bytes = bytes[...]
        self.share = share
        self.spool = spool
    }

    init(_ body: SpooledBody) { self.pieces = body.pieces.reversed() }

    nonisolated func send(_ write: ([UInt8]) async throws -> Void) async throws {
        let mover = Task {
            try await Task.sleep(for: Self.patience)
            try await self.moveToSpool()
        }
        defer { mover.cancel() }
        while let piece = try await self.nextPiece() { try await write(piece) }
    }

    private func nextPiece() async throws -> [UInt8]? {
        if let piece = self.pieces.popLast() { return try await piece.read() }
        guard !self.bytes.isEmpty else { return nil }
        // A slice would keep the whole response in memory while this piece is sent.
        let piece = Array(self.bytes.prefix(Spool.blockBytes))
        self.bytes = self.bytes.dropFirst(piece.count)
        return piece
    }

    /// Pieces are sent from memory in the meantime, and until the end if the spool is unavailable.
    private func moveToSpool() async throws {
        guard let spool, !self.bytes.isEmpty else { return }
        let start = self.bytes.startIndex
        let blocks = try await spool.store(self.bytes, countedBy: self.share)
        guard !self.bytes.isEmpty else { return }
        // Pieces are as large as blocks.
        let sent = (self.bytes.startIndex - start) / Spool.blockBytes
        self.pieces = blocks.dropFirst(sent).reversed().map(SpooledBody.Piece.spooled)
        self.bytes = []
        self.share = nil
    }
}
