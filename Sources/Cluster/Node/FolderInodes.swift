import Glibc

/// The device and inode numbers of a running node's files. Detects that the data folder was removed, replaced or
/// unmounted, after which writes would be lost when the files are closed.
struct FolderInodes: Sendable {
    private struct TrackedPath {
        var path: String
        var device: dev_t
        var number: ino_t
    }

    private var spots: [TrackedPath] = []

    /// Records the inodes of these paths. Missing paths are ignored.
    init(_ paths: [String]) {
        for path in paths {
            var facts = stat()
            guard stat(path, &facts) == 0 else { continue }
            spots.append(TrackedPath(path: path, device: facts.st_dev, number: facts.st_ino))
        }
    }

    /// A message for the operator if a path is gone or has another inode; otherwise nil.
    func loss() -> String? {
        for spot in spots {
            var facts = stat()
            guard stat(spot.path, &facts) == 0 else {
                // Other errors do not prove that the path is gone.
                guard errno == ENOENT || errno == ENOTDIR || errno == ESTALE else { continue }
                return "'\(spot.path)' is gone: the data folder was removed, moved or unmounted while the server ran. "
                    + "Put it back before the next start"
            }
            guard facts.st_dev == spot.device, facts.st_ino == spot.number else {
                return
                    "'\(spot.path)' is another file than the one the server works on: the data folder was replaced, or "
                    + "another file system mounted over it, while the server ran. Put it back before the next start"
            }
        }
        return nil
    }
}
