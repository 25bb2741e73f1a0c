import NIOCore
import NIOPosix

/// A large response that is assembled in the spool. If the spool is unavailable it stays in memory, within the budget.
package struct SpooledBody: Sendable {
    /// At most one block of the response.
    enum Piece: Sendable {
        case spooled(Spool.Block)
        case inMemory(ByteBuffer, BodyBudget.Share)

        func read(on loop: any EventLoop) -> EventLoopFuture<ByteBuffer> {
            switch self {
            case .spooled(let block): block.read().hop(to: loop)
            case .inMemory(let bytes, _): loop.makeSucceededFuture(bytes)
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
        var bytes = ByteBuffer(bytes: text)
        let loop = MultiThreadedEventLoopGroup.singleton.any()
        var added = (try? await self.spool?.store(bytes, countedBy: nil, on: loop).get())?.map(Piece.spooled) ?? []
        if added.isEmpty {
            self.spool = nil
            self.bytesInMemory += text.count
            guard self.share.resize(to: self.bytesInMemory) else { throw .noRoomForAnswer }
            while let piece = bytes.readSlice(length: max(1, min(Spool.blockBytes, bytes.readableBytes))) {
                added.append(.inMemory(piece, self.share))
            }
        }
        self.pieces.insert(contentsOf: added, at: inFront ? 0 : self.pieces.count)
        self.count += text.count
    }
}
