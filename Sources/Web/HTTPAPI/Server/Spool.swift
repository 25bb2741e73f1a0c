import Dispatch
import Glibc
import NIOCore
import Synchronization

/// Temporary storage for large bodies in transit (`docs/internals/http.md`): one unlinked file, divided into blocks. It
/// is open only while in use, and is read and written on a thread that serves no connection.
final class Spool: Sendable {
    /// The spool is full, or its disk is full, slow or failing.
    struct Unavailable: Error {}

    /// One block of the spool, freed on deinit.
    final class Block: Sendable {
        fileprivate let spool: Spool
        fileprivate let number: Int
        fileprivate let count: Int
        private let loop: any EventLoop

        fileprivate init(_ number: Int, count: Int, in spool: Spool, on loop: any EventLoop) {
            self.loop = loop
            self.spool = spool
            self.number = number
            self.count = count
        }

        deinit { self.spool.release(self.number) }

        /// - Returns: a future of the loop that stored it, which fails with `Unavailable`.
        func read() -> EventLoopFuture<ByteBuffer> { self.spool.perform(on: self.loop) { try self.spool.read(self) } }
    }

    private struct File {
        var descriptor: Int32 = -1
        var blockCount = 0
        var free: [Int] = []
    }

    static let blockBytes = 64 << 10

    private let path: String
    private let byteLimit: Int
    private let timeLimit: TimeAmount
    private let queue = DispatchQueue(label: "spool")
    /// Used on `queue` alone.
    private let file = Mutex(File())

    /// - Parameter path: the name that the file has for a moment, while it is made.
    /// - Parameter timeLimit: of each read and write, so that a disk that hangs keeps no client waiting.
    init(path: String, byteLimit: Int, timeLimit: Duration) {
        self.path = path
        self.byteLimit = byteLimit
        self.timeLimit = TimeAmount(timeLimit)
    }

    /// - Parameter share: counts the bytes for as long as they are in memory here.
    /// - Returns: their blocks, in order; a future that fails with `Unavailable`.
    func store(_ bytes: ByteBuffer, countedBy share: BodyBudget.Share?, on loop: any EventLoop)
        -> EventLoopFuture<[Block]>
    {
        self.perform(on: loop) {
            defer { withExtendedLifetime(share) {} }
            var (rest, blocks) = (bytes, [Block]())
            while rest.readableBytes > 0,
                let piece = rest.readSlice(length: min(Self.blockBytes, rest.readableBytes))
            {
                blocks.append(try self.write(piece, on: loop))
            }
            return blocks
        }
    }

    private func perform<Value: Sendable>(on loop: any EventLoop, _ work: @escaping @Sendable () throws -> Value)
        -> EventLoopFuture<Value>
    {
        let promise = loop.makePromise(of: Value.self)
        let timer = loop.scheduleTask(in: self.timeLimit) { promise.fail(Unavailable()) }
        self.queue.async {
            promise.completeWith(Result { try work() })
            timer.cancel()
        }
        return promise.futureResult
    }

    // MARK: On the queue

    private func write(_ piece: ByteBuffer, on loop: any EventLoop) throws -> Block {
        try self.file.withLock { file in
            let number = try file.free.popLast() ?? self.grow(&file)
            let block = Block(number, count: piece.readableBytes, in: self, on: loop)
            let written = piece.withUnsafeReadableBytes {
                pwrite(file.descriptor, $0.baseAddress, $0.count, off_t(block.number * Self.blockBytes))
            }
            guard written == block.count else { throw Unavailable() }
            return block
        }
    }

    private func read(_ block: Block) throws -> ByteBuffer {
        let descriptor = self.file.withLock { $0.descriptor }
        var bytes = ByteBuffer()
        let count = bytes.writeWithUnsafeMutableBytes(minimumWritableBytes: block.count) {
            max(0, pread(descriptor, $0.baseAddress, block.count, off_t(block.number * Self.blockBytes)))
        }
        guard count == block.count else { throw Unavailable() }
        return bytes
    }

    /// - Returns: the number of the new block.
    private func grow(_ file: inout File) throws -> Int {
        guard (file.blockCount + 1) * Self.blockBytes <= self.byteLimit else { throw Unavailable() }
        if file.descriptor < 0 {
            unlink(self.path)
            file.descriptor = open(self.path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
            unlink(self.path)
        }
        // Clients must not be able to fill the disk that the log is on.
        var disk = statvfs()
        guard fstatvfs(file.descriptor, &disk) == 0, disk.f_bavail * disk.f_frsize >= 2 * UInt(self.byteLimit) else {
            Self.closeIfEmpty(&file)
            throw Unavailable()
        }
        file.blockCount += 1
        return file.blockCount - 1
    }

    private func release(_ number: Int) {
        self.queue.async {
            self.file.withLock { file in
                file.free.append(number)
                Self.closeIfEmpty(&file)
            }
        }
    }

    private static func closeIfEmpty(_ file: inout File) {
        guard file.free.count == file.blockCount, file.descriptor >= 0 else { return }
        close(file.descriptor)
        file = File()
    }
}
