/// The body of a request on its way to libcurl. It holds one piece at a time, and checks the announced length.
///
/// `@unchecked Sendable`: it is used only on the driver's loop.
final class Upload: @unchecked Sendable {
    /// Nil if it is unknown.
    let length: Int?

    private var piece: ArraySlice<UInt8> = []
    private var producedBytes = 0
    private var isComplete = false
    /// Until it is started.
    private var producer: OutboundRequest.Producer?
    private var task: Task<Void, Never>?
    /// The producer, while it waits for `piece` to be taken.
    private var writer: CheckedContinuation<Void, any Error>?
    private var onChange: (((any Error)?) -> Void)?

    init(_ body: OutboundRequest.Body) {
        switch body {
        case .bytes(let bytes):
            length = bytes.count
            piece = bytes[...]
            isComplete = true
        case .stream(let length, let producer):
            self.length = length
            self.producer = producer
        }
    }

    /// - Returns: the number of bytes, which is 0 at the end; nil if the producer has to give more first.
    func read(into space: UnsafeMutableRawBufferPointer) -> Int? {
        guard !piece.isEmpty else { return isComplete ? 0 : nil }
        let count = min(piece.count, space.count)
        piece.prefix(count).withUnsafeBytes { space.copyMemory(from: $0) }
        piece = piece.dropFirst(count)
        if piece.isEmpty { writer.take()?.resume() }
        return count
    }

    /// Starts the producer, unless it runs already.
    ///
    /// - Parameter onChange: is called when there is more to read, or with what has gone wrong.
    func produce(on driver: CurlDriver, onChange: @escaping ((any Error)?) -> Void) {
        guard let producer = producer.take() else { return }
        self.onChange = onChange
        task = Task {
            do {
                try await producer { bytes in
                    guard !bytes.isEmpty else { return }
                    try await withCheckedThrowingContinuation { writer in
                        driver.execute { self.accept(bytes, from: writer) }
                    }
                }
                driver.execute { self.complete() }
            } catch {
                driver.execute { self.onChange?(error) }
            }
        }
    }

    func abandon() {
        onChange = nil
        task.take()?.cancel()
        writer.take()?.resume(throwing: CancellationError())
    }

    private func accept(_ bytes: [UInt8], from writer: CheckedContinuation<Void, any Error>) {
        guard let onChange else { return writer.resume(throwing: CancellationError()) }
        self.writer = writer
        producedBytes += bytes.count
        guard producedBytes <= length ?? .max else { return onChange(Self.mismatch("longer")) }
        piece = bytes[...]
        onChange(nil)
    }

    private func complete() {
        isComplete = producedBytes >= length ?? 0
        onChange?(isComplete ? nil : Self.mismatch("shorter"))
    }

    private static func mismatch(_ how: String) -> OutboundFailure {
        OutboundFailure(.invalid("the body is \(how) than it was announced"), isUnsent: false)
    }
}
