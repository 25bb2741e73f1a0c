import Glibc
import ProcessKit
import System

/// An empty file by which a runner shows others that it writes to a disk. The cluster knows each runner's last stamp,
/// so a runner that cannot see one has only a copy of that disk (`docs/internals/runners.md`).
package struct DiskStamp: Hashable, Sendable {
    /// What the cluster knows of a runner on a disk.
    package struct Claim: Hashable, Sendable {
        package let stamp: DiskStamp
        let isRunning: Bool

        package init(_ stamp: DiskStamp, isRunning: Bool) { (self.stamp, self.isRunning) = (stamp, isRunning) }
    }

    package enum Verdict: Sendable {
        case sameDisk, copy, undecided
    }

    package static let folderName = ".thalweg-stamps"
    /// In milliseconds.
    private static let keptTime: Int64 = 30 * 86_400_000

    /// Words without hyphens, for the host since its last boot, and for the runner's options.
    private let machine: String
    private let runner: String
    /// In milliseconds since 1970.
    package let time: Int64

    package init(machine: String, runner: String, time: Int64) {
        (self.machine, self.runner, self.time) = (machine, runner, time)
    }

    package init?(name: String) {
        let parts = name.split(separator: "-")
        guard parts.count == 3, let time = Int64(parts[2]), (0..<1 << 56).contains(time) else { return nil }
        self.init(machine: String(parts[0]), runner: String(parts[1]), time: time)
    }

    package var writer: String { "\(machine)-\(runner)" }
    package var name: String { "\(writer)-\(time)" }

    /// Judges the disk of the runner that would write this stamp.
    ///
    /// - Parameters:
    ///   - first: the stamps that the cluster knew when the runner first asked.
    ///   - seen: those on the disk.
    package func judge(_ claims: [Claim], first: Set<DiskStamp>, seen: [DiskStamp]) -> Verdict {
        let missed = claims.filter { claim in
            !seen.contains { $0.writer == claim.stamp.writer && $0.time >= claim.stamp.time }
        }
        // A clean-up may delete stamps, but neither a new one, nor a newer before an older.
        if missed.contains(where: { claim in
            !first.contains(claim.stamp) || seen.contains { $0.time < claim.stamp.time }
        }) {
            return .copy
        }
        if missed.contains(where: \.isRunning) { return .undecided }
        // A copy that was made a moment ago has all stamps but the next.
        let isProven = claims.contains { $0.stamp.machine == machine || !first.contains($0.stamp) }
        return isProven || !claims.contains(where: \.isRunning) ? .sameDisk : .undecided
    }

    // MARK: Files. These block.

    package static func all(in folder: String) -> [DiskStamp] {
        Files.names(in: "\(folder)/\(folderName)").compactMap(DiskStamp.init(name:))
    }

    /// Also deletes the writer's earlier stamps, and those of runners that are long gone.
    package func write(in folder: String) throws {
        let stamps = "\(folder)/\(Self.folderName)"
        // Runners on a shared disk may be other users.
        if mkdir(stamps, 0o755) == 0 { chmod(stamps, 0o1777) }
        let own = open(stamps, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        defer { close(own) }
        let file = openat(own, name, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0o644)
        guard file >= 0, close(file) == 0 else { throw JobFailure.notAllowed("\(quoted(stamps)) cannot be written") }
        try FileReplacement.synchronize(folder: stamps)
        for old in Self.all(in: folder) where old.time < time - (old.writer == writer ? 0 : Self.keptTime) {
            unlinkat(own, old.name, 0)
        }
    }
}
