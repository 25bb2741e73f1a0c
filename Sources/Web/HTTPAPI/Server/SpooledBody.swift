/// A large response that is assembled in the spool. If the spool is unavailable it stays in memory, within the budget.
package struct SpooledBody: Sendable {
    /// At most one block of the response.
    enum Piece: Sendable {
        case spooled(Spool.Block)
        case inMemory(ArraySlice<UInt8>, BodyBudget.Share)

        func read() async throws -> [UInt8] {
            switch self {
            case .spooled(let block): try await block.read()
            case .inMemory(let bytes, _): Array(bytes)
            }
        }
    }

    private(set) var pieces: [Piece] = []
    /// In bytes.
    private(set) var count = 0
    /// Nil after the spool has failed.
    private var spool: Spool?
    private let share: BodyBudget.Share
    private var bytesInMemory = 0

    init(spool: Spool?, budget: BodyBudget) {
        self.spool = spool
        self.share = BodyBudget.Share(of: budget)
    }

    package var isEmpty: Bool { self.count == 0 }

    /// Adds text at the end, or at the beginning.
    ///
    /// - Throws: `Problem` (503) if there is room neither in the spool nor in memory.
    package mutating func add(_ text: [UInt8], inFront: Bool) async throws(Problem) {
        var added = (try? await self.spool?.store(text[...], countedBy: nil))?.map(Piece.spooled) ?? []
        if added.isEmpty {
            self.spool = nil
            self.bytesInMemory += text.count
            guard self.share.resize(to: self.bytesInMemory) else { throw .noRoomForAnswer }
            added = stride(from: 0, to: text.count, by: Spool.blockBytes).map {
                .inMemory(text.dropFirst($0).prefix(Spool.blockBytes), self.share)
            }
        }
        self.pieces.insert(contentsOf: added, at: inFront ? 0 : self.pieces.count)
        self.count += text.count
    }
}
