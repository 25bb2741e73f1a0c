import CommandParsing
import Glibc
import ProcessKit

/// A worker in a process of its own; started by the drill.
struct DrillWorkerCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(commandName: "drill-worker", shouldDisplay: false)

    @Option var name: String
    @Option var log: String
    @Argument var addresses: [String]

    func run() async throws {
        let worker = WorkerProcess(
            addresses: self.addresses.compactMap { HTTPAddress(url: $0) },
            name: self.name,
            log: self.log
        )
        try await onOwnThread { try worker.run() }
    }
}

/// Probes that must run inside a namespace or with a preloaded library; started by the drill.
struct DrillProbeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "drill-probe",
        shouldDisplay: false,
        subcommands: [Sync.self, Clock.self, Send.self, Receive.self, Guard.self]
    )

    /// How long a write and a sync take, in nanoseconds.
    struct Sync: ParsableCommand {
        @Argument var path: String

        func run() throws {
            let descriptor = try Files.openToAppend(self.path)
            defer { close(descriptor) }
            let began = MonotonicClock.nanoseconds()
            var byte: UInt8 = 1
            _ = pwrite(descriptor, &byte, 1, 0)
            fsync(descriptor)
            print(MonotonicClock.nanoseconds() - began)
        }
    }

    /// The wall clock in seconds.
    struct Clock: ParsableCommand {
        func run() {
            var now = timespec()
            clock_gettime(CLOCK_REALTIME, &now)
            print(now.tv_sec)
        }
    }

    struct Send: ParsableCommand {
        @Option var host: String
        @Option var port: UInt16

        func run() throws { try LinkProbe.send(host: self.host, port: self.port) }
    }

    struct Receive: ParsableCommand {
        @Option var host: String
        @Option var port: UInt16

        func run() throws { try LinkProbe.receive(host: self.host, port: self.port) }
    }

    struct Guard: ParsableCommand {
        func run() {
            // Ctrl-C is only for the drill. This process exits after it.
            for number in [SIGINT, SIGTERM, SIGHUP] { signal(number, SIG_IGN) }
            ProcessGuard.run()
        }
    }
}
