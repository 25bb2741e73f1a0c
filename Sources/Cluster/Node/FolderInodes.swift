import Glibc

/// Which files and folders a running node works on, by device and number: its data folder may be removed, replaced or
/// unmounted while it runs, and then what it writes is lost with its last open file.
struct FolderInodes: Sendable {
    private struct TrackedPath {
        var path: String
        var device: dev_t
        var number: ino_t
    }

    private var spots: [TrackedPath] = []

    /// Remembers what is at these paths; what is not there is not watched.
    init(_ paths: [String]) {
        for path in paths {
            var facts = stat()
            guard stat(path, &facts) == 0 else { continue }
            spots.append(TrackedPath(path: path, device: facts.st_dev, number: facts.st_ino))
        }
    }

    /// What has changed, in words for the operator; nil as long as everything is where it was.
    func loss() -> String? {
        for spot in spots {
            var facts = stat()
            guard stat(spot.path, &facts) == 0 else {
                // A path that cannot be looked at for another reason says nothing.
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
