import Glibc
import ProcessKit

/// The kernel's counters for the disk or partition that holds a folder. They include all processes' writes.
struct DiskFacts {
    private static let sectorBytes = 512

    /// The device numbers.
    let major: UInt64
    let minor: UInt64

    /// Nil when there is no such folder.
    init?(folder: String) {
        var status = stat()
        guard stat(folder, &status) == 0 else { return nil }
        self.init(device: UInt64(status.st_dev))
    }

    /// - Parameter device: both numbers in one, as `stat` gives them.
    init(device: UInt64) {
        let (lowMajor, highMajor) = ((device >> 8) & 0xFFF, (device >> 32) & 0xFFFF_F000)
        let (lowMinor, highMinor) = (device & 0xFF, (device >> 12) & 0xFFFF_FF00)
        self.major = highMajor | lowMajor
        self.minor = highMinor | lowMinor
    }

    /// Bytes that were written to the disk so far; nil for a file system without a single underlying disk.
    var writtenBytes: Int? { Files.text("/proc/diskstats").flatMap { self.writtenBytes(in: $0) } }

    /// The same from a text like that of `/proc/diskstats`.
    func writtenBytes(in text: String) -> Int? {
        for line in text.split(separator: "\n") {
            // Both numbers, the name, four fields about reading, then writes, merged writes and sectors written.
            let fields = line.split(separator: " ")
            guard fields.count > 9, UInt64(fields[0]) == self.major, UInt64(fields[1]) == self.minor else { continue }
            return Int(fields[9]).map { $0 * Self.sectorBytes }
        }
        return nil
    }
}
