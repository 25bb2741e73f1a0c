import Glibc
import Synchronization
import System

/// Downloaded objects that a runner keeps for a while, so that a loop does not fetch its object for every page.
final class ObjectCopies: JobResource {
    private static let limit = 8
    private static let idleMilliseconds: Int64 = 600_000

    /// The least recently used first.
    private let all = Mutex<[(copy: FileSource, usedAt: Int64)]>([])

    init(_ allowances: Allowances) {}

    /// - Parameter object: a version that the cluster has just shown to this job, which is the check of permissions.
    func copy(of object: ObjectPath) throws -> FileSource? {
        let found = all.withLock { all -> FileSource? in
            guard let place = all.firstIndex(where: { $0.copy.object?.key == object.key }) else { return nil }
            let copy = all.remove(at: place).copy
            all.append((copy, Attempt.now))
            return copy
        }
        guard let found else { return nil }
        // Opened again, because readers of workbooks move the file's offset.
        let number = withExtendedLifetime(found) { open("/proc/self/fd/\(found.file.number)", O_RDONLY | O_CLOEXEC) }
        guard number >= 0 else { return nil }
        return try FileSource(Descriptor(number, "read", object.plain), path: object.plain, object: object)
    }

    func keep(_ copy: FileSource) {
        let isFirst = all.withLock { all in
            all = all.suffix(Self.limit - 1) + [(copy, Attempt.now)]
            return all.count == 1
        }
        guard isFirst else { return }
        Task.detached { [weak self] in
            await waitUntil(pause: .seconds(60), sleepsFirst: true) { self?.dropIdle() != true }
        }
    }

    /// - Returns: whether any are left.
    private func dropIdle() -> Bool {
        all.withLock { all in
            all.removeAll { Attempt.now - $0.usedAt > Self.idleMilliseconds }
            return !all.isEmpty
        }
    }
}
