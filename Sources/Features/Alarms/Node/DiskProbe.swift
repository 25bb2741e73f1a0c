import Glibc
import Node
import Synchronization

/// Tests the log's disk while nothing is logged, so that an idle node learns of a stall before a client does.
final class DiskProbe: Sendable {
    private static let intervalSeconds = 5.0

    /// Odd while a write is in progress.
    private let mark = Atomic<UInt64>(0)

    /// A number that differs from write to write; nil between them.
    var openWrite: UInt64? {
        let mark = mark.load(ordering: .relaxed)
        return mark.isMultiple(of: 2) ? nil : mark
    }

    /// Blocks until the signal stops it.
    ///
    /// - Parameter activity: a number that changes with every write to the log.
    func run(in folder: String, until signal: StopSignal, activity: () -> UInt64) {
        var descriptor: Int32 = -1
        defer { if descriptor >= 0 { close(descriptor) } }
        var seen = activity()
        while signal.rest(seconds: Self.intervalSeconds) {
            guard exchange(&seen, with: activity()) == seen else { continue }
            mark.wrappingAdd(1, ordering: .relaxed)
            defer { mark.wrappingAdd(1, ordering: .relaxed) }
            if descriptor < 0 {
                // The file is unlinked, so it conflicts with nothing and disappears with the process.
                descriptor = open("\(folder)/probe", O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
                unlink("\(folder)/probe")
            }
            // Only the time counts: a full or failing disk shows at the log's next write.
            if pwrite(descriptor, "?", 1, 0) == 1 { fdatasync(descriptor) }
        }
    }
}
