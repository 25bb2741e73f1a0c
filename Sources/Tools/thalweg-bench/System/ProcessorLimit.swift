import Glibc
import ProcessKit

/// Limits each of some processes to a share of one processor, as if it had its own slow machine.
struct ProcessorLimit {
    /// The control groups that limit processor time.
    struct Hierarchy: Equatable {
        let version: Int
        /// The control group of this process and its children, below `root`.
        let ownPath: String

        var root: String { self.version == 1 ? "/sys/fs/cgroup/cpu" : "/sys/fs/cgroup" }

        /// Parses `/proc/self/cgroup`. If both versions are mounted, version 1 is used if it has the `cpu` controller.
        static func named(in text: String) -> Hierarchy? {
            var found: Hierarchy?
            for line in text.split(separator: "\n") {
                let fields = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
                guard fields.count == 3 else { continue }
                let controllers = fields[1].split(separator: ",").map { String($0) }
                if controllers.contains("cpu") { return Hierarchy(version: 1, ownPath: String(fields[2])) }
                if controllers.isEmpty { found = Hierarchy(version: 2, ownPath: String(fields[2])) }
            }
            return found
        }
    }

    /// Short, so that no node is paused for as long as an election timeout.
    static let periodMicroseconds = 20_000

    /// Of one processor; at least 5, since the kernel takes no quota below a millisecond.
    let percent: Int
    /// Nil where no control groups can be made: signals are used then.
    private var hierarchy: Hierarchy?

    /// Probes which mechanism this machine allows.
    init(percent: Int) {
        self.percent = percent
        self.hierarchy = nil
        guard let found = Hierarchy.named(in: Files.text("/proc/self/cgroup") ?? "") else { return }
        let folder = Self.folder(for: getpid(), in: found)
        if (try? self.make(folder, in: found)) != nil { self.hierarchy = found }
        rmdir(folder)
    }

    /// The mechanism, for the report.
    var means: String { self.hierarchy.map { "cgroup v\($0.version)" } ?? "SIGSTOP" }

    /// Runs `body` while the processes, which are children of this one, are limited.
    func within<Value>(_ processIDs: [pid_t], _ body: () throws -> Value) throws -> Value {
        guard let hierarchy = self.hierarchy else {
            let throttle = try SignalThrottle(processIDs, share: Double(self.percent) / 100)
            defer { throttle.stop() }
            return try body()
        }
        defer { for process in processIDs { Self.release(process, in: hierarchy) } }
        for process in processIDs {
            let folder = Self.folder(for: process, in: hierarchy)
            try self.make(folder, in: hierarchy)
            try Files.write("\(process)".utf8, to: folder + "/cgroup.procs")
        }
        return try body()
    }

    private static func folder(for process: pid_t, in hierarchy: Hierarchy) -> String {
        "\(hierarchy.root)/thalweg-bench-\(process)"
    }

    private func make(_ folder: String, in hierarchy: Hierarchy) throws {
        let (quota, period) = (Self.periodMicroseconds * self.percent / 100, Self.periodMicroseconds)
        let settings: [(name: String, value: String)] =
            hierarchy.version == 1
            ? [("cpu.cfs_period_us", "\(period)"), ("cpu.cfs_quota_us", "\(quota)")]
            : [("cpu.max", "\(quota) \(period)")]
        guard mkdir(folder, 0o755) == 0 else { throw BenchError.system("make the control group '\(folder)'") }
        for (name, value) in settings {
            // In an ordinary folder the write would create the file and limit nothing.
            guard Files.exists("\(folder)/\(name)") else {
                throw BenchError("The control group '\(folder)' has no '\(name)'")
            }
            try Files.write(value.utf8, to: "\(folder)/\(name)")
        }
    }

    private static func release(_ process: pid_t, in hierarchy: Hierarchy) {
        // A container may see its own control group as the root.
        let own = hierarchy.root + hierarchy.ownPath
        try? Files.write("\(process)".utf8, to: (Files.exists(own) ? own : hierarchy.root) + "/cgroup.procs")
        rmdir(Self.folder(for: process, in: hierarchy))
    }
}
