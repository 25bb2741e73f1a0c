/// The totals of a callgrind profile that was written with `--compress-strings=no --collect-systime=yes`.
///
/// The format is described in valgrind's manual, "Callgrind Format Specification".
struct CallgrindCounts {
    private static let allocator = "libmimalloc"
    private static let clocks: [Substring] = ["clock_gettime", "time_syscall"]

    /// In user mode.
    var instructions = 0
    /// Calls from other code into the allocator that ask for memory.
    var allocations = 0
    /// Without readings of the clock, which are system calls only under valgrind.
    var systemCalls = 0

    private var object: Substring = ""
    private var callee: (object: Substring?, function: Substring) = (nil, "")
    /// The line after `calls=` gives the callee's costs, which are also listed under its own name.
    private var isInCall = false

    init(profile: [UInt8]) throws {
        let lines = profile.split(separator: UInt8(ascii: "\n")).map { Substring(decoding: $0, as: UTF8.self) }
        guard lines.contains(where: { $0.hasPrefix("events: Ir sysCount") }) else {
            throw BenchError("The profile does not count instructions and system calls. Check valgrind's version")
        }
        for line in lines { self.read(line) }
    }

    private mutating func read(_ line: Substring) {
        guard let first = line.first else { return }
        if first.isNumber || "+-*".contains(first) { return self.readCosts(line) }
        let parts = line.split(separator: "=", maxSplits: 1)
        guard parts.count == 2 else { return }
        switch parts[0] {
        case "ob": self.object = parts[1]
        case "cob": self.callee.object = parts[1]
        case "cfn": self.callee.function = parts[1]
        case "calls":
            if self.isAllocation { self.allocations += Int(parts[1].prefix { $0 != " " }) ?? 0 }
            (self.isInCall, self.callee.object) = (true, nil)
        default: break
        }
    }

    /// A position, followed by costs. Zeros at the end are left out.
    private mutating func readCosts(_ line: Substring) {
        defer { self.isInCall = false }
        let costs = line.split(separator: " ").dropFirst().map { Int($0) ?? 0 } + [0, 0]
        if !self.isInCall {
            self.instructions += costs[0]
            self.systemCalls += costs[1]
        } else if Self.clocks.contains(self.callee.function) {
            self.systemCalls -= costs[1]
        }
    }

    private var isAllocation: Bool {
        guard self.callee.object?.contains(Self.allocator) == true, !self.object.contains(Self.allocator) else {
            return false
        }
        let name = self.callee.function
        return !name.contains("size") && ["alloc", "memalign", "new"].contains { name.contains($0) }
    }
}
