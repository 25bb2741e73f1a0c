import Basics
import Synchronization

/// Hands a response from the loop's thread to its one reader, and bounds what waits there.
final class ResponseInbox: Sendable {
    typealias Head = (status: Int, headers: HeaderList)

    /// What a reader waits for. The end of the request satisfies both.
    enum Need {
        case head, piece
    }

    private struct State {
        var head: Head?
        var bytes: [UInt8] = []
        var end: Result<Void, any Error>?
        var reader: (need: Need, wake: @Sendable () -> Void)?
        /// Set while the connection waits for room.
        var resume: (@Sendable () -> Void)?

        func has(_ need: Need) -> Bool { end != nil || (need == .head ? head != nil : !bytes.isEmpty) }
    }

    static let byteLimit = 512 << 10

    private let state = Mutex(State())

    // MARK: The loop's side. The reader learns of changes only through `wakeReader`.

    func put(_ head: Head) { state.withLock { $0.head = head } }

    /// - Returns: false if there is no room. `resume` is then called as soon as there is.
    func put(_ bytes: UnsafeRawBufferPointer, orLater resume: @escaping @Sendable () -> Void) -> Bool {
        state.withLock { state in
            let hasRoom = state.bytes.count < Self.byteLimit
            if hasRoom { state.bytes += bytes } else { state.resume = resume }
            return hasRoom
        }
    }

    func end(_ result: Result<Void, any Error>) {
        state.withLock { state in
            state.end = result
            state.resume = nil
        }
        wakeReader()
    }

    func wakeReader() {
        let reader = state.withLock { state in
            state.reader.map { state.has($0.need) } == true ? state.reader.take() : nil
        }
        reader?.wake()
    }

    // MARK: The reader's side

    var hasEnded: Bool { state.withLock { $0.end != nil } }

    func has(_ need: Need) -> Bool { state.withLock { $0.has(need) } }

    func notify(of need: Need, _ wake: @escaping @Sendable () -> Void) {
        state.withLock { state in
            precondition(state.reader == nil, "Expected one reader of a response")
            state.reader = (need, wake)
        }
        wakeReader()
    }

    /// Once it has `.head`.
    func head() throws -> Head {
        let (head, end) = state.withLock { ($0.head, $0.end) }
        if let head { return head }
        try end?.get()
        throw OutboundFailure(.closed, isUnsent: false)
    }

    /// Once it has `.piece`. A failure follows the bytes that preceded it.
    func takePiece() throws -> [UInt8]? {
        let (bytes, end, resume) = state.withLock { (exchange(&$0.bytes, with: []), $0.end, $0.resume.take()) }
        resume?()
        guard bytes.isEmpty else { return bytes }
        try end?.get()
        return nil
    }
}
