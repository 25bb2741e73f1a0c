import Basics
package import Glibc

/// A regular file that is read piece by piece.
package struct FileSource: Sendable {
    package static let pieceBytes = 256 << 10

    package let file: Descriptor
    package let path: String
    /// As they were when it was opened.
    package let facts: stat
    /// The version that this is a copy of, if it was named as an object.
    package let object: ObjectPath?

    package var size: Int { facts.st_size }
    /// The last part of the path.
    package var name: String { AllowedFolders.names(in: path).last ?? path }

    package init(_ place: FilePlace) throws {
        // Opening a pipe would wait for its writer.
        let flags = O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC
        let number = openat(place.folder.number, place.name, flags)
        if number < 0, errno == ENOENT, let advice = place.advice {
            throw JobFailure("NOT_FOUND", "\(JobFailure.file("read", place.path, ENOENT).text). \(advice)")
        }
        try self.init(Descriptor(number, "read", place.path), path: place.path, object: nil)
    }

    init(_ file: Descriptor, path: String, object: ObjectPath?) throws {
        var facts = stat()
        guard fstat(file.number, &facts) == 0, facts.kind == S_IFREG else {
            throw JobFailure.invalid("\(quoted(path)) is not a regular file")
        }
        (self.file, self.path, self.facts, self.object) = (file, path, facts, object)
    }

    /// Identifies this version of the file.
    package var stamp: String { object?.pin ?? Self.stamp(facts) }

    private static func stamp(_ facts: stat) -> String {
        let text = "\(facts.st_size) \(facts.st_mtim.tv_sec) \(facts.st_mtim.tv_nsec)"
        return Digest.hexadecimal(Array(Digest.of(Array(text.utf8)).prefix(6)))
    }

    /// The bytes from an offset on; none at the end. That is where the file ended at first, so one that grows for
    /// ever does not hold the job.
    package func piece(at offset: Int, limit: Int = pieceBytes, _ attempt: Attempt) throws -> [UInt8] {
        try attempt.check()
        var piece = [UInt8](repeating: 0, count: max(0, min(size - offset, limit)))
        var count = 0
        repeat { count = pread(file.number, &piece, piece.count, offset) } while count < 0 && errno == EINTR
        guard count >= 0 else { throw JobFailure.file("read", path) }
        if count == 0 { try checkUnchanged() }
        return count == piece.count ? piece : Array(piece[..<count])
    }

    package func checkUnchanged() throws {
        var now = stat()
        guard fstat(file.number, &now) == 0, Self.stamp(now) == Self.stamp(facts) else {
            throw JobFailure("CHANGED", "\(quoted(path)) changed while it was read")
        }
    }

    package func forEachPiece(_ attempt: Attempt, _ body: ([UInt8]) throws -> Void) throws {
        var offset = 0
        while case let piece = try piece(at: offset, attempt), !piece.isEmpty {
            offset += piece.count
            try body(piece)
            if size > 16 * Self.pieceBytes { attempt.progress("\(offset * 100 / size)% of \(path)") }
        }
    }

    /// In hexadecimal digits.
    package func hash(_ algorithm: String, _ attempt: Attempt) throws -> String {
        guard let hash = try Digest.ofStream(by: algorithm, { add in try forEachPiece(attempt) { add($0[...]) } })
        else {
            throw JobFailure.unsupported("The algorithm \(algorithm) is not supported by this machine's OpenSSL")
        }
        return Digest.hexadecimal(hash)
    }
}
