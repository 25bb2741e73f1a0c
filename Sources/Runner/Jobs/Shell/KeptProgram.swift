package import CJobs
package import Glibc
package import JobKit
import ProcessKit

/// A program that runs under a keeper process, which ensures that none of its processes outlives the attempt: see
/// `keeper.c`.
package struct KeptProgram {
    /// What the program writes to, by the number of its descriptor.
    enum Outlet: Int, CaseIterable {
        case output = 1
        case errors
        case progress
    }

    /// Milliseconds between SIGTERM and SIGKILL.
    private static let grace: Int64 = 3_000

    var path: String
    var arguments: [String]
    var environment: [String]
    var input: [UInt8]
    /// Only its limits count.
    package var limits = cjobs_program()

    package init(path: String, arguments: [String], environment: [String], input: [UInt8]) {
        (self.path, self.arguments, self.environment, self.input) = (path, arguments, environment, input)
    }

    /// Runs it to its end, and blocks meanwhile.
    ///
    /// - Returns: how it ended, and how many processes it left behind.
    func run(in directory: Descriptor, _ attempt: Attempt, receive: (Outlet, [UInt8]) -> Void) throws -> (
        ending: ChildProcess.Ending, leftovers: Int
    ) {
        var deadline = attempt.leaseEnd
        var keeper = try start(in: directory, deadline: deadline)
        var watched = [keeper.input, keeper.output, keeper.errors, keeper.progress, keeper.control].enumerated().map {
            pollfd(fd: $1, events: Int16($0 == 0 ? POLLOUT : POLLIN), revents: 0)
        }
        var (report, unwritten, isEnding) = (cjobs_report(), input[...], false)
        defer {
            for entry in watched.dropLast() where entry.fd >= 0 { close(entry.fd) }
            keeper.control = watched[4].fd
            if report.is_idle { IdleKeepers.add(keeper) } else { IdleKeepers.dismiss(keeper) }
        }
        var buffer = [UInt8](repeating: 0, count: 64 << 10)
        func drain(_ outlet: Outlet) -> Bool {
            guard let count = Self.transfer(&watched[outlet.rawValue], { read($0, &buffer, 64 << 10) }) else {
                return false
            }
            receive(outlet, Array(buffer[..<count]))
            return true
        }
        while watched[4].fd >= 0, !report.is_over {
            if attempt.leaseEnd != deadline {
                deadline = attempt.leaseEnd
                Self.notify(keeper, deadline)
            }
            if attempt.isStopped, !exchange(&isEnding, with: true) { Self.notify(keeper, 0) }
            // A program that writes faster than its log is stored waits at its full pipe.
            let isHeld = attempt.isLogBehind
            for outlet in [Outlet.output, .errors] { watched[outlet.rawValue].events = isHeld ? 0 : Int16(POLLIN) }
            poll(&watched, nfds_t(watched.count), isHeld ? 5 : 50)
            if watched[0].revents != 0 {
                let piece = Array(unwritten[..<min(unwritten.endIndex, unwritten.startIndex + 64 << 10)])
                unwritten = unwritten.dropFirst(Self.transfer(&watched[0]) { write($0, piece, piece.count) } ?? 0)
            }
            for outlet in Outlet.allCases where watched[outlet.rawValue].revents != 0 { _ = drain(outlet) }
            _ = Self.transfer(&watched[4]) { read($0, &report, MemoryLayout<cjobs_report>.size) }
        }
        guard report.is_over else {
            if report.program > 1 { kill(-report.program, SIGKILL) }
            throw JobFailure("SIGNAL_9", "the process that watched over the program was killed")
        }
        // What the pipes still hold, but no more: a writer that could not be killed may continue for ever.
        for outlet in Outlet.allCases { for _ in 0..<32 where !drain(outlet) { break } }
        return (try ending(of: report), Int(report.leftovers))
    }

    private func ending(of report: cjobs_report) throws -> ChildProcess.Ending {
        if report.is_late { throw JobFailure.stopped }
        if report.error != 0 { throw notStarted(report.error) }
        let signal = report.status & 0x7F
        return signal == 0 ? .exited(report.status >> 8 & 0xFF) : .signaled(signal)
    }

    package func start(in directory: Descriptor, deadline: Int64) throws -> cjobs_keeper {
        let (file, words) = (strdup(path), arguments.map { strdup($0) } + [nil])
        let variables = environment.map { strdup($0) } + [nil]
        defer { for pointer in words + variables + [file] { free(pointer) } }
        var (program, keeper) = (limits, cjobs_keeper())
        (program.path, program.directory) = (UnsafePointer(file), directory.number)
        (program.deadline, program.grace) = (deadline, Self.grace)
        let error = words.withUnsafeBufferPointer { words in
            variables.withUnsafeBufferPointer { variables in
                (program.arguments, program.environment) = (words.baseAddress, variables.baseAddress)
                return Self.hand(&program, to: &keeper)
            }
        }
        guard error == 0 else { throw notStarted(error) }
        return keeper
    }

    /// - Returns: 0, or an error number.
    private static func hand(_ program: inout cjobs_program, to keeper: inout cjobs_keeper) -> Int32 {
        while true {
            let idle = IdleKeepers.take()
            if let idle {
                keeper = idle
            } else if case let error = cjobs_hire(&keeper), error != 0 {
                return error
            }
            let error = cjobs_start(&program, &keeper)
            if error != 0 { IdleKeepers.dismiss(keeper) }
            // Somebody may have killed it while it waited.
            if error == 0 || idle == nil { return error }
        }
    }

    private func notStarted(_ error: Int32) -> JobFailure {
        JobFailure("NOT_STARTED", "cannot start \(quoted(path)): \(SystemText.message(error))")
    }

    package static func notify(_ keeper: cjobs_keeper, _ message: Int64) {
        _ = withUnsafeBytes(of: message) { send(keeper.control, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL)) }
    }

    /// Reads or writes once, and closes a descriptor that has reached end of file.
    ///
    /// - Returns: nil if no byte was moved.
    package static func transfer(_ entry: inout pollfd, _ call: (Int32) -> Int) -> Int? {
        guard entry.fd >= 0 else { return nil }
        let count = call(entry.fd)
        if count > 0 { return count }
        // A keeper that ends with a message unread resets the socket; its report comes with the next read.
        if count == 0 || ![EAGAIN, EINTR, ECONNRESET].contains(errno) {
            close(entry.fd)
            entry.fd = -1
        }
        return nil
    }
}
