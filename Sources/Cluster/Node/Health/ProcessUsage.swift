import Foundation
import Glibc
import System

/// This process's resource usage, from the kernel. Reads no disk.
package enum ProcessUsage {
    package static var residentBytes: UInt64? {
        let pages = DataFolder.readText("/proc/self/statm")?.split(separator: " ").dropFirst().first
        return pages.flatMap { UInt64($0) }.map { $0 * pageBytes }
    }

    /// The machine's memory, or less where the process's control group, or one above it, has a limit.
    package static var memoryLimitBytes: UInt64 {
        let own = DataFolder.readText("/proc/self/cgroup")?.split(separator: "/").dropFirst() ?? []
        let files = (0...own.count).map { own.prefix($0).joined(separator: "/") + "/memory.max" }
        let limits = files.compactMap { DataFolder.readText("/sys/fs/cgroup/\($0)") }.compactMap { UInt64($0) }
        return min(limits.min() ?? .max, UInt64(clamping: sysconf(Int32(_SC_PHYS_PAGES))) * pageBytes)
    }

    package static var processorSeconds: Double { Double(clock()) / 1_000_000 }
    static var processorCount: Int { ProcessInfo.processInfo.activeProcessorCount }
    package static var fileLimit: Int { sysconf(Int32(_SC_OPEN_MAX)) }

    package static var openFiles: Int? {
        // Without the folder itself.
        (try? FileCalls.list("/proc/self/fd")).map { $0.names.count - 1 }
    }

    private static var pageBytes: UInt64 { UInt64(clamping: sysconf(Int32(_SC_PAGESIZE))) }
}
