/// The part of a request body received so far. Its start may be in the spool, and the rest is in memory.
struct IncomingBody: Sendable {
    private var blocks: [Spool.Block] = []
    /// What follows the blocks; all of the body after `load`.
    private(set) var bytes: [UInt8] = []
    /// The memory reservation for `bytes`.
    private var share: BodyBudget.Share?
    /// The spool is storing some of it, or has failed to.
    private var isMoving = false

    var isWhole: Bool { self.blocks.isEmpty }

    /// - Returns: false if the memory budget is exhausted.
    mutating func append(_ part: [UInt8], budget: BodyBudget) -> Bool {
        let count = self.bytes.count + part.count
        if self.share == nil, count > BodyBudget.freeBytes { self.share = BodyBudget.Share(of: budget) }
        guard self.share?.resize(to: count) ?? true else { return false }
        if self.bytes.isEmpty { self.bytes = part } else { self.bytes += part }
        return true
    }

    /// Prepares to write the complete blocks in memory to the spool. They stay here until `moved` is called.
    ///
    /// - Returns: the writing, which gives nil if the spool is unavailable; nil if there is nothing to do.
    mutating func move(to spool: Spool) -> (@Sendable () async -> [Spool.Block]?)? {
        let count = self.bytes.count / Spool.blockBytes * Spool.blockBytes
        guard count > 0, !self.isMoving else { return nil }
        self.isMoving = true
        let copy = Array(self.bytes[..<count])
        return { [share] in try? await spool.store(copy[...], countedBy: share) }
    }

    mutating func moved(to blocks: [Spool.Block]) {
        self.blocks += blocks
        self.bytes = Array(self.bytes[(blocks.count * Spool.blockBytes)...])
        _ = self.share?.resize(to: self.bytes.count)
        self.isMoving = false
    }

    /// Loads the whole body into `bytes`.
    ///
    /// - Throws: `Problem` (503) if the memory budget is exhausted, or the spool cannot be read.
    mutating func load() async throws(Problem) {
        let count = self.blocks.count * Spool.blockBytes + self.bytes.count
        guard self.share?.resize(to: count) ?? true else { throw .noRoomForBody }
        var whole: [UInt8] = []
        whole.reserveCapacity(count)
        for block in self.blocks {
            guard let bytes = try? await block.read() else { throw .spoolUnavailable }
            whole += bytes
        }
        whole.append(contentsOf: self.bytes)
        (self.blocks, self.bytes) = ([], whole)
    }
}

extension IncomingBody {
    /// A body whose memory is accounted for elsewhere.
    init(_ bytes: [UInt8]) { self.bytes = bytes }
}
