import Glibc
import ProcessKit

/// What the kernel knows about a running process.
struct ProcessFacts {
    private let folder: String

    init(processID: pid_t) { self.folder = "/proc/\(processID)" }

    /// The largest resident size so far, in bytes.
    var peakResidentBytes: Int? { self.number("VmHWM:", in: "status").map { $0 * 1024 } }

    /// The resident size now, in bytes.
    var residentBytes: Int? { self.number("VmRSS:", in: "status").map { $0 * 1024 } }

    var threads: Int { Files.names(in: self.folder + "/task").count }

    var descriptors: Int { Files.names(in: self.folder + "/fd").count }

    /// How often its threads have gone to sleep, and so were woken. Threads that have ended do not count.
    var wakeUps: Int {
        Files.names(in: self.folder + "/task").reduce(0) { sum, thread in
            sum + (self.number("voluntary_ctxt_switches:", in: "task/\(thread)/status") ?? 0)
        }
    }

    /// Processor time of all threads in seconds, in user and in kernel mode.
    var processorSeconds: Double {
        // The name in field 2 may hold anything; it ends at the last parenthesis.
        guard let text = Files.text(self.folder + "/stat"), let end = text.lastIndex(of: ")") else { return 0 }
        let fields = text[end...].split(separator: " ")
        guard fields.count > 13, let user = Double(fields[12]), let system = Double(fields[13]) else { return 0 }
        return (user + system) / Double(sysconf(Int32(_SC_CLK_TCK)))
    }

    /// Bytes that the process made the kernel write to disks.
    var writtenBytes: Int { self.number("write_bytes:", in: "io") ?? 0 }

    /// The seconds that the named thread has spent running and waiting for a core; nil if there is no such thread.
    func threadSeconds(_ name: String) -> (running: Double, waiting: Double)? {
        for thread in Files.names(in: self.folder + "/task") {
            let path = "\(self.folder)/task/\(thread)"
            guard Files.text(path + "/comm") == name + "\n" else { continue }
            let fields = (Files.text(path + "/schedstat") ?? "").split(separator: " ")
            guard fields.count > 1, let running = Double(fields[0]), let waiting = Double(fields[1]) else { return nil }
            return (running / 1e9, waiting / 1e9)
        }
        return nil
    }

    /// The number after a name at the start of a line.
    private func number(_ name: String, in file: String) -> Int? {
        let line = Files.text("\(self.folder)/\(file)")?.split(separator: "\n").first { $0.hasPrefix(name) }
        return line?.split(whereSeparator: \.isWhitespace).dropFirst().first.flatMap { Int($0) }
    }
}

/// Resource use over an interval: the processor time of the servers and of this program, the bytes that the servers
/// wrote, and those that reached their disk.
struct Consumption {
    let serverProcessorSeconds: Double
    let ownProcessorSeconds: Double
    let writtenBytes: Int
    /// Includes other processes' writes; nil if unknown.
    let diskBytes: Int?

    /// The totals until now.
    static func current(servers: [pid_t], disk: DiskFacts? = nil) -> Consumption {
        let facts = servers.map { ProcessFacts(processID: $0) }
        return Consumption(
            serverProcessorSeconds: facts.reduce(0) { $0 + $1.processorSeconds },
            ownProcessorSeconds: ProcessFacts(processID: getpid()).processorSeconds,
            writtenBytes: facts.reduce(0) { $0 + $1.writtenBytes },
            diskBytes: disk?.writtenBytes
        )
    }

    static func - (left: Consumption, right: Consumption) -> Consumption {
        Consumption(
            serverProcessorSeconds: left.serverProcessorSeconds - right.serverProcessorSeconds,
            ownProcessorSeconds: left.ownProcessorSeconds - right.ownProcessorSeconds,
            writtenBytes: left.writtenBytes - right.writtenBytes,
            diskBytes: left.diskBytes.flatMap { now in right.diskBytes.map { now - $0 } }
        )
    }
}
