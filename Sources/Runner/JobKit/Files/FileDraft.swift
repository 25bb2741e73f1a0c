import CJobs
import Glibc

/// A file under a hidden name beside its target. It takes the target's place whole, or goes with its object.
package final class FileDraft: Sendable {
    /// How many earlier attempts are cleaned up after.
    private static let sweptAttempts = 16

    package let file: Descriptor
    package let target: FilePlace
    private let place: FilePlace
    private let attempt: Attempt

    package init(for target: FilePlace, _ attempt: Attempt) throws {
        try attempt.check()
        func name(_ number: Int) -> String { ".thalweg-\(attempt.jobKey)-\(number).part" }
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
    package func commit(overwrites: Bool) throws -> Int {
        // What replaces a private file stays private.
        if let old = target.facts, old.kind == S_IFREG { fchmod(file.number, old.st_mode & 0o777) }
        guard fsync(file.number) == 0 else { throw JobFailure.file("write", target.path) }
        let size = place.facts?.st_size ?? 0
        guard try place.rename(to: target, overwrites: overwrites, attempt) else {
            throw JobFailure.file("write", target.path, EXDEV)
        }
        return size
    }
}

extension FilePlace {
    /// Durably. A target with the same content is no obstacle: an earlier attempt may have written it.
    ///
    /// - Returns: false if the target is on another file system.
    package func rename(to target: FilePlace, overwrites: Bool, _ attempt: Attempt) throws -> Bool {
        try attempt.check()
        let rename = overwrites ? renameat : cjobs_rename_new
        if rename(folder.number, name, target.folder.number, target.name) != 0 {
            if errno == EXDEV { return false }
            guard errno == EEXIST else { throw JobFailure.file("write", target.path) }
            guard try FileSource(self).hash("sha256", attempt) == FileSource(target).hash("sha256", attempt) else {
                throw JobFailure("EXISTS", "\(quoted(target.path)) exists, and 'overwrite' is false", isFinal: true)
            }
            unlinkat(folder.number, name, 0)
        }
        for folder in folder === target.folder ? [folder] : [target.folder, folder] {
            // Some network file systems cannot sync a folder.
            guard fsync(folder.number) == 0 || errno == EINVAL else { throw JobFailure.file("write", target.path) }
        }
        return true
    }
}
