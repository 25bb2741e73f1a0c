package import Glibc
import Synchronization

/// A child process in its own process group, killed when this object is deallocated. It starts with no signal blocked
/// or ignored, and with no descriptors but its three streams.
package final class ChildProcess: Sendable {
    /// How a process ended.
    package enum Ending: Hashable, Sendable, CustomStringConvertible {
        case exited(Int32)
        case signaled(Int32)

        package var description: String {
            switch self {
            case .exited(let code): "exit code \(code)"
            case .signaled(let number): "signal \(number)"
            }
        }
    }

    /// Where its standard input comes from.
    package enum Input: Sendable {
        case file(String)
        /// A pipe that closes when this process exits at the latest, so a child that reads it notices that it is
        /// orphaned.
        case pipe

        package static let nothing = Input.file("/dev/null")
    }

    /// Where its standard output goes.
    package enum Output: Sendable {
        /// Appended to a file.
        case file(String)
        /// To an open descriptor of this process.
        case descriptor(Int32)
        /// To where its standard error goes.
        case errors
    }

    package let identifier: pid_t
    /// The monotonic clock's nanoseconds just before the process was made.
    package let startTime: Int64
    /// The writing end of its standard input; -1 when there is none.
    private let input: Mutex<Int32>
    private let lastEnding = Mutex<Ending?>(nil)
    /// Held while a pipe or a process is made, so that no new process inherits a pipe and keeps it open.
    private static let spawning = Mutex(())
    /// `POSIX_SPAWN_SETSID`, which Swift's Glibc does not declare.
    private static let newSession: Int32 = 0x80

    /// Swift's Glibc does not declare it.
    private static let addCloseFrom = dlsym(nil, "posix_spawn_file_actions_addclosefrom_np").map {
        unsafeBitCast($0, to: (@convention(c) @Sendable (UnsafeMutableRawPointer, Int32) -> Int32).self)
    }

    /// Starts `arguments[0]`, which is looked up in PATH.
    /// - Parameters:
    ///   - errors: file for standard error, appended to.
    ///   - directory: where it runs, if not where this process does.
    ///   - environment: changes to this process's own environment.
    package init(
        _ arguments: [String],
        input: Input = .nothing,
        output: Output = .errors,
        errors: String,
        directory: String? = nil,
        environment: [String: String] = [:]
    ) throws {
        let command = directory.map { ["env", "--chdir=\($0)"] + arguments } ?? arguments
        var ends: (reading: Int32, writing: Int32) = (-1, -1)
        if case .pipe = input { ends = try Self.makePipe() }
        defer { if ends.reading >= 0 { close(ends.reading) } }
        self.startTime = MonotonicClock.nanoseconds()
        do {
            // A separate process group keeps terminal signals from the child, and lets a shell be killed with its own
            // children.
            self.identifier = try Self.spawn(command, environment, grouping: POSIX_SPAWN_SETPGROUP) { actions in
                let appending = O_WRONLY | O_CREAT | O_APPEND
                switch input {
                case .file(let path): posix_spawn_file_actions_addopen(&actions, 0, path, O_RDONLY, 0)
                case .pipe: posix_spawn_file_actions_adddup2(&actions, ends.reading, 0)
                }
                posix_spawn_file_actions_addopen(&actions, 2, errors, appending, 0o644)
                switch output {
                case .file(let path): posix_spawn_file_actions_addopen(&actions, 1, path, appending, 0o644)
                case .descriptor(let descriptor): posix_spawn_file_actions_adddup2(&actions, descriptor, 1)
                case .errors: posix_spawn_file_actions_adddup2(&actions, 2, 1)
                }
            }
        } catch {
            if ends.writing >= 0 { close(ends.writing) }
            throw error
        }
        self.input = Mutex(ends.writing)
    }

    /// Starts a process that leads a session of its own.
    /// - Parameter streams: become its descriptors from 0 on. It shares the other standard streams with this process.
    init(inSession arguments: [String], streams: [Int32], environment: [String: String?]) throws {
        self.startTime = MonotonicClock.nanoseconds()
        self.identifier = try Self.spawn(arguments, environment, grouping: Self.newSession) { actions in
            for (place, stream) in zip(Int32(0)..., streams) {
                posix_spawn_file_actions_adddup2(&actions, stream, place)
            }
        }
        self.input = Mutex(-1)
    }

    deinit {
        self.kill()
        self.closeInput()
    }

    static func makePipe() throws -> (reading: Int32, writing: Int32) {
        try Self.spawning.withLock { _ in
            var ends: [Int32] = [-1, -1]
            guard pipe(&ends) == 0 else { throw SystemFailure.system("make a pipe") }
            for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
            return (ends[0], ends[1])
        }
    }

    /// - Parameter grouping: the flag for a new process group or a new session.
    private static func spawn(
        _ arguments: [String],
        _ changes: [String: String?],
        grouping: Int32,
        addStreams: (inout posix_spawn_file_actions_t) -> Void
    ) throws -> pid_t {
        var actions = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&actions)
        defer { posix_spawn_file_actions_destroy(&actions) }
        addStreams(&actions)
        // Not every library marks its sockets as close-on-exec, and a child must not keep a server's port open.
        _ = Self.addCloseFrom?(&actions, 3)
        var attributes = posix_spawnattr_t()
        posix_spawnattr_init(&attributes)
        defer { posix_spawnattr_destroy(&attributes) }
        posix_spawnattr_setflags(&attributes, Int16(grouping | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK))
        // This process ignores SIGPIPE, and Dispatch's threads block most signals. A child would inherit both.
        var signals = sigset_t()
        sigemptyset(&signals)
        posix_spawnattr_setsigmask(&attributes, &signals)
        sigfillset(&signals)
        posix_spawnattr_setsigdefault(&attributes, &signals)

        let kept = SystemText.environment().filter { entry in
            !changes.keys.contains { entry.hasPrefix("\($0)=") }
        }
        let added = changes.compactMap { name, value in value.map { "\(name)=\($0)" } }
        let argumentPointers = arguments.map { strdup($0) } + [nil]
        let environmentPointers = (kept + added).map { strdup($0) } + [nil]
        defer { for pointer in argumentPointers + environmentPointers { free(pointer) } }
        var child: pid_t = 0
        let code = Self.spawning.withLock { _ in
            posix_spawnp(&child, arguments[0], &actions, &attributes, argumentPointers, environmentPointers)
        }
        guard code == 0 else { throw SystemFailure.system("start '\(arguments[0])'", code) }
        return child
    }

    // MARK: Input

    /// Closes its standard input.
    package func closeInput() {
        self.input.withLock { input in
            if input >= 0 { close(input) }
            input = -1
        }
    }

    /// Writes a line to its standard input.
    package func writeLine(_ line: String) {
        self.input.withLock { input in
            if input >= 0 { try? Files.append(Array((line + "\n").utf8), to: input, path: "standard input") }
        }
    }

    // MARK: Termination

    /// How it ended; nil while it runs.
    package var ending: Ending? {
        self.lastEnding.withLock { ending in
            if let ending { return ending }
            ending = self.reaped(WNOHANG)
            return ending
        }
    }

    package var isRunning: Bool { self.ending == nil }

    private func reaped(_ options: Int32) -> Ending? {
        var status: Int32 = 0
        var result: pid_t
        repeat { result = waitpid(self.identifier, &status, options) } while result < 0 && errno == EINTR
        guard result == self.identifier else { return nil }
        let number = status & 0x7F
        return number == 0 ? .exited((status >> 8) & 0xFF) : .signaled(number)
    }

    /// Sends a signal if the process runs.
    package func signal(_ number: Int32) {
        if self.isRunning { _ = Glibc.kill(self.identifier, number) }
    }

    /// Kills the process and its group, and waits until it is gone.
    package func kill() {
        self.lastEnding.withLock { ending in
            guard ending == nil else { return }
            ending = self.reaped(WNOHANG)
            guard ending == nil else { return }
            _ = Glibc.kill(-self.identifier, SIGKILL)
            ending = self.reaped(0)
        }
    }

    /// Waits for it to exit; nil on a timeout.
    package func waitForEnd(seconds: Double) -> Ending? { waitFor(seconds: seconds, every: 0.001) { self.ending } }

    /// Waits for it to exit, and kills it on a timeout.
    /// - Throws: if it had to be killed.
    @discardableResult
    package func requireEnd(seconds: Double) throws -> Ending {
        if let ending = self.waitForEnd(seconds: seconds) { return ending }
        self.kill()
        throw SystemFailure("Process \(self.identifier) did not exit within \(seconds) s")
    }

    /// Sends SIGTERM, and kills it if it has not exited in time.
    @discardableResult
    package func stop(seconds: Double = 20) -> Ending? {
        self.signal(SIGCONT)
        self.signal(SIGTERM)
        if let ending = self.waitForEnd(seconds: seconds) { return ending }
        self.kill()
        return self.ending
    }

    /// A process's state letter (`R`, `S`, `T` ...); nil if there is no such process.
    package static func stateLetter(_ identifier: pid_t) -> Character? {
        // The name in parentheses may hold anything; it ends at the last parenthesis.
        guard let text = Files.text("/proc/\(identifier)/stat"), let end = text.lastIndex(of: ")") else { return nil }
        return text[end...].dropFirst(2).first
    }
}
