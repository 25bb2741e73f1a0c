import Glibc

/// A file under a hidden name beside its target. It takes the target's place whole, or goes with its object.
package final class FileDraft: Sendable {
    /// How many earlier attempts are cleaned up after.
    private static let sweptAttempts = 16

    package let file: Descriptor
    package let target: FilePlace
    private let place: FilePlace
    private let attempt: Attempt

    /// - Parameter role: distinguishes drafts that an attempt has open at the same time.
    package init(for target: FilePlace, _ attempt: Attempt, role: String = "part") throws {
        try attempt.check()
        func name(_ number: Int) -> String { ".thalweg-\(attempt.jobKey)-\(number).\(role)" }
        // This also fences an earlier attempt that was only frozen: it has nothing left to rename.
        for number in max(0, attempt.number - Self.sweptAttempts)...max(0, attempt.number) {
            unlinkat(target.folder.number, name(number), 0)
        }
        let place = FilePlace(folder: target.folder, name: name(attempt.number), path: target.path)
        let flags = O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC
        file = try Descriptor(openat(place.folder.number, place.name, flags, 0o666), "write", target.path)
        (self.target, self.place, self.attempt) = (target, place, attempt)
    }

    /// Another thread may let go of it late, when the next draft of the attempt has the name.
    deinit {
        var own = stat()
        guard fstat(file.number, &own) == 0, place.facts?.st_ino == own.st_ino else { return }
        unlinkat(place.folder.number, place.name, 0)
    }

    package func write(_ bytes: [UInt8]) throws {
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { Glibc.write(file.number, $0.baseAddress, $0.count) }
            guard count >= 0 || errno == EINTR else { throw JobFailure.file("write", target.path) }
            rest = rest.dropFirst(max(0, count))
        }
    }

    /// - Returns: the size of the file.
    @discardableResult
    package func commit(overwrites: Bool) throws -> Int { try commit(overwrites ? .replace : .refuse).size }

    /// - Returns: where the file is now, and its size.
    package func commit(_ overwrite: Overwrite) throws -> (place: FilePlace, size: Int) {
        // What replaces a private file, or is kept beside one, stays private.
        if let old = target.facts, old.kind == S_IFREG { fchmod(file.number, old.st_mode & 0o777) }
        guard fsync(file.number) == 0 else { throw JobFailure.file("write", target.path) }
        let size = place.facts?.st_size ?? 0
        guard let final = try place.rename(to: target, overwrite, attempt) else {
            throw JobFailure.file("write", target.path, EXDEV)
        }
        return (final, size)
    }
}
