import Glibc
import Synchronization

/// A child process that asynchronous code talks to through pipes. It leads a session of its own, so the terminal's
/// signals do not reach it.
package struct PipedProcess: Sendable {
    package typealias Reader = @Sendable ([UInt8]) -> Void

    /// The longest time for which an exit or a cancellation goes unnoticed while the pipes are quiet.
    private static let longestPauseMilliseconds: Int32 = 50
    private static let readBytes = 64 << 10
    /// Enough to empty the largest pipe, which holds 1 MiB.
    private static let readsAfterExit = 16

    private let process: ChildProcess
    private let input: ParentEnd
    private let output: ParentEnd
    private let errors: ParentEnd?

    package var identifier: Int32 { self.process.identifier }

    /// Starts `arguments[0]`, which is looked up in PATH.
    /// - Parameters:
    ///   - environment: changes to this process's own environment; nil removes a variable.
    ///   - sharesErrors: whether it writes to this process's standard error, instead of a pipe.
    package init(_ arguments: [String], environment: [String: String?] = [:], sharesErrors: Bool = false) throws {
        var childEnds: [Int32] = []
        defer { for end in childEnds { close(end) } }
        func makePipe(childReads: Bool) throws -> ParentEnd {
            let (reading, writing) = try ChildProcess.makePipe()
            childEnds.append(childReads ? reading : writing)
            return ParentEnd(childReads ? writing : reading)
        }
        self.input = try makePipe(childReads: true)
        self.output = try makePipe(childReads: false)
        self.errors = sharesErrors ? nil : try makePipe(childReads: false)
        self.process = try ChildProcess(inSession: arguments, streams: childEnds, environment: environment)
    }

    /// Sends a signal if the process runs.
    package func signal(_ number: Int32) { self.process.signal(number) }

    /// Feeds its input and reads its outputs until it has exited. Processes that it leaves behind are not waited for.
    ///
    /// On cancellation its process group gets SIGTERM, and SIGKILL once it has exited or `killDelay` has passed.
    /// - Parameter input: all of its input, which it need not read. Nil keeps the pipe open and empty.
    package func run(
        input: [UInt8]?,
        killDelay: Duration = .zero,
        onOutput: @escaping Reader = { _ in },
        onErrors: @escaping Reader = { _ in }
    ) async throws -> ChildProcess.Ending {
        let isCancelled = Latch()
        let readers = [(self.output, onOutput)] + (self.errors.map { [($0, onErrors)] } ?? [])
        return try await withTaskCancellationHandler {
            try await onOwnThread { self.pump(input, readers, isCancelled, killDelay) }
        } onCancel: {
            isCancelled.set()
        }
    }

    /// Serves all pipes at once, since the process stops when any of them is full.
    private func pump(
        _ input: [UInt8]?,
        _ readers: [(ParentEnd, Reader)],
        _ isCancelled: Latch,
        _ killDelay: Duration
    ) -> ChildProcess.Ending {
        Self.blockBrokenPipes()
        defer { for end in [self.input] + readers.map(\.0) { end.close() } }
        var unwritten = input?[...]
        var killTime: ContinuousClock.Instant?
        var pause: Int32 = 1
        while true {
            if let ending = self.process.ending {
                // A group's id is not reused while it has members, so this reaches only what the process has started.
                if killTime != nil { kill(-self.identifier, SIGKILL) }
                for (end, reader) in readers { end.read(Self.readBytes, times: Self.readsAfterExit, into: reader) }
                return ending
            }
            if killTime == nil, isCancelled.value {
                kill(-self.identifier, SIGTERM)
                killTime = .now + killDelay
            }
            if let killTime, killTime <= .now { kill(-self.identifier, SIGKILL) }
            unwritten = unwritten.flatMap(self.input.write)
            var waits = readers.map { $0.0.wait(for: POLLIN) }
            if unwritten != nil { waits.append(self.input.wait(for: POLLOUT)) }
            let isBusy = poll(&waits, nfds_t(waits.count), pause) > 0
            pause = isBusy ? 1 : min(pause * 2, Self.longestPauseMilliseconds)
            for (wait, (end, reader)) in zip(waits, readers) where wait.revents != 0 {
                end.read(Self.readBytes, times: 1, into: reader)
            }
        }
    }

    /// For this thread only, so that it does not matter whether the program ignores the signal.
    private static func blockBrokenPipes() {
        var blocked = sigset_t()
        sigemptyset(&blocked)
        sigaddset(&blocked, SIGPIPE)
        pthread_sigmask(SIG_BLOCK, &blocked, nil)
    }
}

/// This process's end of a pipe. It never blocks.
private final class ParentEnd: Sendable {
    /// -1 once it is closed, which `poll` skips.
    private let descriptor: Atomic<Int32>

    init(_ descriptor: Int32) {
        _ = fcntl(descriptor, F_SETFL, O_NONBLOCK)
        self.descriptor = Atomic(descriptor)
    }

    deinit { self.close() }

    private var number: Int32 { self.descriptor.load(ordering: .relaxed) }

    func close() {
        let number = self.descriptor.exchange(-1, ordering: .relaxed)
        if number >= 0 { Glibc.close(number) }
    }

    func wait(for event: Int32) -> pollfd { pollfd(fd: self.number, events: Int16(event), revents: 0) }

    /// Passes on what has arrived, and closes the pipe at its end.
    func read(_ limit: Int, times: Int, into reader: PipedProcess.Reader) {
        for _ in 0..<times where self.number >= 0 {
            var isOver = false
            let bytes = [UInt8](unsafeUninitializedCapacity: limit) { buffer, count in
                let result = Glibc.read(self.number, buffer.baseAddress, limit)
                isOver = result == 0 || result < 0 && errno != EAGAIN && errno != EINTR
                count = max(result, 0)
            }
            if isOver { self.close() }
            guard !bytes.isEmpty else { return }
            reader(bytes)
        }
    }

    /// Writes what fits.
    /// - Returns: the rest. Nil if there is none or the reader has gone; the pipe is then closed.
    func write(_ bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        let count = bytes.withUnsafeBytes { Glibc.write(self.number, $0.baseAddress, $0.count) }
        if count < 0, errno == EAGAIN || errno == EINTR { return bytes }
        if count >= 0, count < bytes.count { return bytes.dropFirst(count) }
        self.close()
        return nil
    }
}
