import COpenSSL
import Glibc
import Hashing

/// A regular file that is read once, piece by piece.
struct FileSource {
    static let pieceBytes = 256 << 10

    let file: Descriptor
    let path: String
    /// As they were when it was opened.
    let facts: stat

    var size: Int { facts.st_size }

    init(_ place: FilePlace) throws {
        path = place.path
        // Opening a pipe would wait for its writer.
        let flags = O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC
        file = try Descriptor(openat(place.folder.number, place.name, flags), "read", path)
        var facts = stat()
        guard fstat(file.number, &facts) == 0, facts.kind == S_IFREG else {
            throw JobFailure.invalid("Expected a regular file at \(quoted(path)), but got something else")
        }
        self.facts = facts
    }

    /// Reads no further than the file went at first, so one that grows for ever does not hold the job.
    func forEachPiece(_ attempt: Attempt, _ body: ([UInt8]) throws -> Void) throws {
        var left = size
        while left > 0 {
            try attempt.check()
            var piece = [UInt8](repeating: 0, count: min(left, Self.pieceBytes))
            let count = read(file.number, &piece, piece.count)
            if count == 0 { break }
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { throw JobFailure.file("read", path) }
            left -= count
            try body(count == piece.count ? piece : Array(piece[..<count]))
            if size > 16 * Self.pieceBytes { attempt.progress("\((size - left) * 100 / size)% of \(path)") }
        }
        var now = stat()
        guard left == 0, fstat(file.number, &now) == 0, now.st_size == size,
            (now.st_mtim.tv_sec, now.st_mtim.tv_nsec) == (facts.st_mtim.tv_sec, facts.st_mtim.tv_nsec)
        else { throw JobFailure("CHANGED", "\(quoted(path)) changed while it was read") }
    }

    /// In hexadecimal digits.
    func hash(_ algorithm: String, _ attempt: Attempt) throws -> String {
        let context = EVP_MD_CTX_new()
        defer { EVP_MD_CTX_free(context) }
        guard context != nil, EVP_DigestInit_ex(context, EVP_get_digestbyname(algorithm), nil) == 1 else {
            throw JobFailure.unsupported("The algorithm \(algorithm) is not supported by this machine's OpenSSL")
        }
        try forEachPiece(attempt) { EVP_DigestUpdate(context, $0, $0.count) }
        var (hash, count) = ([UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE)), UInt32(0))
        EVP_DigestFinal_ex(context, &hash, &count)
        return Digest.hexadecimal(Array(hash.prefix(Int(count))))
    }
}
