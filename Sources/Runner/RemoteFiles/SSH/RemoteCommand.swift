import CSSH
import Glibc
package import JobKit

/// Runs a program on the server of a connection of the type `ssh`. Everything here blocks.
///
/// The server passes its command line to a shell of unknown kind, and shows it to `ps`. So that line is fixed: it
/// starts an interpreter, which gets the program on standard input.
package final class RemoteCommand {
    package enum Ending {
        case exited(Int32)
        case signaled(Int32)
        case notStarted
    }

    private static let purpose = "run a command"
    private static let signals = [
        "HUP": SIGHUP, "INT": SIGINT, "QUIT": SIGQUIT, "ILL": SIGILL, "ABRT": SIGABRT, "FPE": SIGFPE, "KILL": SIGKILL,
        "USR1": SIGUSR1, "SEGV": SIGSEGV, "USR2": SIGUSR2, "PIPE": SIGPIPE, "ALRM": SIGALRM, "TERM": SIGTERM,
    ]
    private static let keepAliveMilliseconds: Int64 = 15_000
    /// After the exit code, so many round trips with little output show that the server has no more of the program's.
    private static let quiet = (rounds: 3, bytes: 4 << 10)
    /// More than the pipes and the window of a server hold.
    private static let lateBytes = 16 << 20

    private let session: RemoteSession
    private let channel: SSHChannel
    private let shell: any RemoteShell
    private var buffer = [UInt8](repeating: 0, count: 64 << 10)
    private var state = cssh_state()
    /// The line that standard output is searched for, and what has come before it.
    private var awaited: (line: [UInt8], seen: [UInt8])?

    /// Logs in and starts the interpreter. That has no effect yet.
    package init(_ context: JobContext) throws {
        let server = try RemoteServer(context.attempt.connection, among: [.ssh])
        let name = server.settings["shell"] ?? "sh"
        shell = PowerShell.programs.contains(name) ? PowerShell(program: name) : POSIXShell()
        session = try RemoteSession(server, context)
        channel = try SSHChannel(session, to: Self.purpose, command: shell.commandLine)
        awaited = (Array(RemoteProgram.readyMark.utf8), [])
        let deadline = Attempt.now + Int64(RemoteSession.silenceSeconds) * 1_000
        var errors: [UInt8] = []
        while let seen = awaited?.seen {
            try session.check()
            if state.is_lost { throw session.failure("NETWORK", Self.purpose, "the server closed the connection") }
            if state.is_at_end || Attempt.now > deadline {
                let printed = String(decoding: (seen + errors).prefix(1_000), as: UTF8.self)
                    .split(whereSeparator: \.isWhitespace).joined(separator: " ")
                let reason =
                    "the server has not started a shell, and printed \(quoted(printed)). The account must be allowed "
                    + "any command. For Windows, set the connection's 'shell' to powershell"
                throw session.failure("CONNECTION", Self.purpose, reason, isFinal: true)
            }
            receive { bytes, _ in errors = (errors + bytes).suffix(1_000) }
        }
    }

    /// - Parameter take: gets output, and whether it is from standard error.
    /// - Throws: `OutcomeUnknown` if the program may have started, and its end or some of its output is missing.
    package func run(_ program: RemoteProgram, take: ([UInt8], Bool) -> Void) throws -> Ending {
        let (attempt, text) = (session.attempt, shell.text(of: program))
        try attempt.check()
        attempt.noteEffect()
        awaited = (Array(RemoteProgram.begunMark.utf8), [])
        do {
            try channel.write(text, to: Self.purpose)
            try awaitEnd(take)
        } catch let failure as JobFailure where failure.code == "NETWORK" {
            throw lost
        } catch {
            stop(take)
            // A timeout can come before a broken connection is noticed.
            guard state.has_ended else { throw lost }
            throw error
        }
        guard state.has_ended, !state.is_lost else { throw lost }
        guard awaited == nil else { return .notStarted }
        let name = withUnsafeBytes(of: state.signal) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) }
        // OpenSSH names only the usual signals.
        return name.isEmpty ? .exited(state.exit_code) : .signaled(Self.signals[name] ?? 0)
    }

    private var lost: OutcomeUnknown {
        OutcomeUnknown("the connection to \(session.server.host) was lost before the command had reported its end")
    }

    private func awaitEnd(_ take: ([UInt8], Bool) -> Void) throws {
        var keepAliveAt = Attempt.now
        var late = (rounds: 0, inRound: 0, bytes: 0)
        while !state.is_lost, !(state.has_ended && state.is_at_end) {
            try session.check()
            // A program that writes faster than its log is stored waits at its full pipe.
            guard !session.attempt.isLogBehind else {
                usleep(5_000)
                continue
            }
            if Attempt.now >= keepAliveAt {
                channel.keepAlive()
                keepAliveAt = Attempt.now + Self.keepAliveMilliseconds
            }
            let count = receive(take)
            // A child in the background can keep the output open. A pause alone could also be the network's.
            guard state.has_ended, !state.is_at_end else { continue }
            (late.inRound, late.bytes) = (late.inRound + count, late.bytes + count)
            if channel.hasEchoed() {
                (late.rounds, late.inRound) = (late.inRound < Self.quiet.bytes ? late.rounds + 1 : 0, 0)
                usleep(100_000)
            }
            if late.rounds > Self.quiet.rounds || late.bytes > Self.lateBytes { return }
        }
    }

    /// The end of standard input makes the interpreter end the program and its children.
    private func stop(_ take: ([UInt8], Bool) -> Void) {
        session.cleanUp {
            channel.endInput()
            while !state.is_lost, !state.has_ended {
                try session.check()
                receive(take)
            }
        }
        if !state.has_ended {
            session.attempt.note("The server has not confirmed the command's end. It may still run.")
        }
    }

    /// Takes what has arrived, or waits a moment.
    ///
    /// - Returns: the number of bytes.
    @discardableResult
    private func receive(_ take: ([UInt8], Bool) -> Void) -> Int {
        var total = 0
        for isErrors in [false, true] {
            let count = channel.receive(into: &buffer, fromErrors: isErrors)
            total += count
            let bytes = isErrors ? Array(buffer[..<count]) : afterMark(buffer[..<count])
            if !bytes.isEmpty { take(bytes, isErrors) }
        }
        state = channel.state(waiting: total == 0)
        return total
    }

    /// What the account's login scripts print is not the program's output.
    private func afterMark(_ bytes: ArraySlice<UInt8>) -> [UInt8] {
        guard let (line, earlier) = awaited else { return Array(bytes) }
        let seen = earlier + bytes
        guard let end = seen.firstRange(of: line)?.upperBound else {
            awaited = (line, seen.suffix(1_000))
            return []
        }
        awaited = nil
        return Array(seen[end...])
    }
}
