import BuiltInJobs
import CJobs
import Glibc
import JobKit
import JobSchema
import ProcessKit

/// The thread that reads a plug-in's output, and kills it when it hangs, floods or outgrows its memory. The program
/// runs below a keeper, so nothing of it outlives the runner.
struct PluginProcess {
    private enum Source: Int {
        case output, errors, control, bell, input
    }

    /// In milliseconds.
    private static let checkInterval: Int64 = 100
    private static let pingInterval: Int64 = 2_000
    /// From the end of its input until it is killed.
    private static let exitPatience: Int64 = 3_000
    /// The keeper kills the plug-in of a runner that has been frozen for so long.
    static let keeperPatience: Int64 = 30_000
    /// Standard error and notifications together.
    private static let chatterLimit: (bytes: Int, milliseconds: Int64) = (32 << 20, 10_000)

    private var keeper: cjobs_keeper
    private let channel: PluginChannel
    private let bell: Descriptor
    private let limits: PluginManifest.Limits
    private let isStopping: Latch
    /// Knows every secret that the plug-in was given.
    private let secrets: Attempt

    private var report = cjobs_report()
    private var buffer = [UInt8](repeating: 0, count: 64 << 10)
    private var line: [UInt8] = []
    /// The end of standard error.
    private var errors: [UInt8] = []
    private var gauge: MemoryGauge
    private var chatter = (bytes: 0, since: Attempt.now)
    /// Since when a response is due, or else when the last one arrived.
    private var ping: (id: Int64?, at: Int64) = (nil, Attempt.now)
    private var hasStarted = false
    private var isEnding = false
    /// Why it was killed.
    private var verdict: String?

    init(
        _ keeper: cjobs_keeper,
        _ channel: PluginChannel,
        bell: Descriptor,
        limits: PluginManifest.Limits,
        isStopping: Latch,
        secrets: Attempt
    ) {
        (self.keeper, self.channel, self.bell, self.limits) = (keeper, channel, bell, limits)
        (self.isStopping, self.secrets, gauge) = (isStopping, secrets, MemoryGauge(below: keeper.identifier))
    }

    /// Blocks until the program and all its descendants are gone.
    mutating func run() {
        close(keeper.progress)
        var watched = [keeper.output, keeper.errors, keeper.control, bell.number, -1].enumerated().map {
            pollfd(fd: $1, events: Int16($0 == Source.input.rawValue ? POLLOUT : POLLIN), revents: 0)
        }
        var checkedAt = Attempt.now
        while watched[Source.control.rawValue].fd >= 0, !report.is_over {
            watched[Source.input.rawValue].fd = channel.flush() ?? -1
            poll(&watched, nfds_t(watched.count), Int32(Self.checkInterval))
            for source in [Source.output, .errors] where watched[source.rawValue].revents != 0 {
                _ = drain(source, &watched[source.rawValue])
            }
            if watched[Source.bell.rawValue].revents != 0 { read(bell.number, &buffer, 1_024) }
            if watched[Source.control.rawValue].revents != 0 {
                let size = MemoryLayout<cjobs_report>.size
                _ = KeptProgram.transfer(&watched[Source.control.rawValue]) { read($0, &report, size) }
            }
            if case let now = Attempt.now, now - checkedAt >= Self.checkInterval {
                checkedAt = now
                check(at: now)
            }
        }
        if !report.is_over, report.program > 1 { Glibc.kill(-report.program, SIGKILL) }
        for source in [Source.output, .errors] {
            for _ in 0..<32 where !drain(source, &watched[source.rawValue]) { break }
            if watched[source.rawValue].fd >= 0 { close(watched[source.rawValue].fd) }
        }
        keeper.control = watched[Source.control.rawValue].fd
        IdleKeepers.dismiss(keeper)
        channel.end(because: secrets.secrets.masked(verdict ?? ending))
    }

    /// Completes "the plug-in …".
    private var ending: String {
        if report.error != 0 { return "cannot be started: \(SystemText.message(report.error))" }
        if isEnding { return "was stopped" }
        if report.is_late || !report.is_over { return "was killed, because its runner was not responding" }
        let (signal, code) = (report.status & 0x7F, report.status >> 8 & 0xFF)
        // Bubblewrap reports a signal as a shell does.
        let number = signal != 0 ? signal : code > 128 && Sandbox.isAvailable ? code - 128 : 0
        let text = secrets.secrets.masked(String(decoding: errors, as: UTF8.self))
        let last = text.split(whereSeparator: \.isNewline).suffix(3).map { $0.drop { $0 == " " } }.joined(
            separator: " "
        )
        return (number == 0 ? "exited with code \(code)" : "was killed by signal \(number)")
            + (last.isEmpty ? "" : ": \(last.suffix(500))")
    }

    private mutating func kill(because reason: String) {
        guard verdict == nil else { return }
        (verdict, line) = (reason, [])
        // A deadline in the past.
        if !report.is_over { KeptProgram.notify(keeper, 1) }
    }

    // MARK: Reading

    /// - Returns: whether there was anything to read.
    private mutating func drain(_ source: Source, _ entry: inout pollfd) -> Bool {
        guard let count = KeptProgram.transfer(&entry, { read($0, &buffer, 64 << 10) }) else { return false }
        guard verdict == nil else { return true }
        guard source == .output else {
            errors.append(buffer[..<count], keepingLast: 16 << 10)
            chatter.bytes += count
            return true
        }
        var start = 0
        while verdict == nil, start < count {
            let found = buffer.withUnsafeBytes {
                cjobs_find($0.baseAddress?.advanced(by: start), count - start, "\n", 1)
            }
            line += buffer[start..<(found < 0 ? count : start + found)]
            if line.count > PluginChannel.messageBytes {
                kill(
                    because: "flooded its output: it wrote a line of more than \(PluginChannel.messageBytes >> 20) MiB"
                )
            }
            guard found >= 0 else { break }
            start += found + 1
            take(exchange(&line, with: []))
        }
        return true
    }

    private mutating func take(_ message: [UInt8]) {
        // Short messages cost more than their bytes.
        let cost = message.count + 100
        guard message != [], message != [13] else {
            chatter.bytes += cost
            return
        }
        switch channel.receive(message[...]) {
        case .served:
            if !exchange(&hasStarted, with: true) {
                ping.at = Attempt.now
                gauge.searchSoon()
            }
        case .stray(let id) where id == ping.id: ping = (nil, Attempt.now)
        case .stray, .chatter: chatter.bytes += cost
        case .malformed:
            let text = secrets.secrets.masked(String(decoding: message.prefix(16 << 10), as: UTF8.self))
            kill(because: "wrote \(quoted(text)) to its output, which is not JSON-RPC 2.0. Log to standard error")
        }
    }

    // MARK: Limits

    private mutating func check(at now: Int64) {
        guard verdict == nil, !isEnding, !report.is_over else { return }
        guard !isStopping.value else {
            isEnding = true
            channel.closeInput()
            return KeptProgram.notify(keeper, now + Self.exitPatience)
        }
        let (patience, time) = (Int64(limits.responseSeconds) * 1_000, "\(limits.responseSeconds) s")
        if gauge.megabytes(at: now) > limits.memoryMegabytes {
            kill(because: "used more than its \(limits.memoryMegabytes) MiB of memory (limits.memoryMegabytes)")
        } else if chatter.bytes > Self.chatterLimit.bytes {
            let (bytes, seconds) = (Self.chatterLimit.bytes >> 20, Self.chatterLimit.milliseconds / 1_000)
            kill(because: "flooded its output: it logged more than \(bytes) MiB in \(seconds) s")
        } else if channel.isCongested {
            kill(because: "flooded its output: it makes requests without waiting for the responses")
        } else if !hasStarted, now - ping.at > patience {
            kill(because: "hangs: it did not answer 'initialize' within \(time) (limits.responseSeconds)")
        } else if ping.id != nil, now - ping.at > patience {
            kill(because: "hangs: it did not answer a ping within \(time) (limits.responseSeconds)")
        } else if let since = channel.oldestCancellation, now - since > patience {
            kill(because: "hangs: it did not end a cancelled call within \(time) (limits.responseSeconds)")
        } else {
            KeptProgram.notify(keeper, now + Self.keeperPatience)
            if hasStarted, ping.id == nil, now - ping.at >= Self.pingInterval { ping = (channel.ping(), now) }
        }
        if now - chatter.since >= Self.chatterLimit.milliseconds { chatter = (0, now) }
    }
}
