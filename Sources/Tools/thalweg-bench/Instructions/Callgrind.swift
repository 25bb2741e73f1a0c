import Glibc
import ProcessKit

/// Runs servers under valgrind's callgrind.
///
/// Their clocks are slowed too. Otherwise they would miss their deadlines, and periodic work would count many times
/// over.
final class Callgrind {
    private static let slowdown = 10
    private static let tools = ["valgrind": "valgrind", "clang": "clang", "objcopy": "binutils"]

    /// What is missing on this machine, if anything.
    static var missing: String? {
        let absent = Self.tools.sorted(by: <).first { SystemText.tool($0.key) == nil }
        return absent.map { "\($0.key) is not installed (Debian: \($0.value))" }
    }

    /// Starts servers that count nothing until `instrument`.
    let launcher: ServerLauncher
    private let profilePrefix: String
    private var dumpCounts: [pid_t: Int] = [:]

    init(_ plain: ServerLauncher) throws {
        var launcher = plain
        // Valgrind 3.19 gives up on Swift's debugging information. The symbols stay.
        launcher.executable = plain.newPath("thalweg")
        try CommandResult.require(["objcopy", "--strip-debug", plain.executable, launcher.executable])
        let clock = try Files.absolute(plain.folder.path) + "/slow-clock.so"
        try CommandResult.require([
            "clang", "-O2", "-shared", "-fPIC", "-DSLOWDOWN=\(Self.slowdown)", "-DEPOCH=\(time(nil))L",
            "scripts/bench.d/slow-clock.c", "-o", clock,
        ])
        self.profilePrefix = plain.newPath("callgrind")
        launcher.wrapper = [
            "env", "LD_PRELOAD=" + clock, "valgrind", "--quiet", "--tool=callgrind", "--instr-atstart=no",
            "--collect-systime=yes", "--fair-sched=yes", "--compress-strings=no",
            "--callgrind-out-file=\(self.profilePrefix).%p",
        ]
        launcher.slowdown = Double(Self.slowdown)
        self.launcher = launcher
    }

    func instrument(_ process: pid_t) throws { try self.send(["instrumentation", "on"], to: process) }

    /// Writes what a process has counted since its last dump.
    /// - Returns: the path of the profile.
    func dump(_ process: pid_t) throws -> String {
        try self.send(["dump"], to: process)
        self.dumpCounts[process, default: 0] += 1
        return "\(self.profilePrefix).\(process).\(self.dumpCounts[process, default: 0])"
    }

    private func send(_ command: [String], to process: pid_t) throws {
        try CommandResult.require(["vgdb", "--pid=\(process)"] + command)
    }
}
