import Glibc
import System

/// The files of one certificate folder. Reads are limited in size and writes are atomic.
struct CertificateFiles {
    /// Larger than any real certificate, key or bundle.
    static let bytesLimit = 1 << 20

    let folder: String

    func path(_ name: String) -> String { folder.hasSuffix("/") ? folder + name : "\(folder)/\(name)" }

    func exists(_ name: String) -> Bool { access(path(name), F_OK) == 0 }

    func read(_ name: String) throws(CertificateError) -> [UInt8] { try Self.read(path: path(name)) }

    static func read(path: String) throws(CertificateError) -> [UInt8] {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else { throw .input("Cannot read '\(path)': \(lastError())") }
        defer { close(descriptor) }
        let bytes: [UInt8]
        do { bytes = try FileCalls.read(descriptor, stoppingAbove: bytesLimit) } catch {
            throw .input("Cannot read '\(path)': \(error)")
        }
        guard bytes.count <= bytesLimit else { throw .input("'\(path)' is larger than \(bytesLimit) bytes") }
        return bytes
    }

    /// Creates the folder and its missing parents with mode 0700. An existing folder is left unchanged.
    func makeFolder() throws(CertificateError) {
        guard !folder.isEmpty, !folder.utf8.contains(0) else {
            throw .input("'\(folder)' is not the name of a folder")
        }
        var partial = ""
        for part in folder.split(separator: "/", omittingEmptySubsequences: false) {
            partial += part.isEmpty ? "/" : "\(part)/"
            if mkdir(partial, 0o700) == 0 || errno == EEXIST || errno == EROFS && access(partial, F_OK) == 0 {
                continue
            }
            throw .system("Cannot make the folder '\(partial)': \(Self.lastError())")
        }
        var facts = stat()
        guard stat(folder, &facts) == 0, facts.st_mode & S_IFMT == S_IFDIR else {
            throw .input("'\(folder)' is not a folder. Choose another name")
        }
    }

    /// Writes and syncs a file under a temporary name. The old content stays until ``install(_:)``.
    ///
    /// The new file gets the current file's owner, so that a server can still read what root renewed. A secret that is
    /// readable by its group stays so.
    func prepare(_ name: String, _ bytes: [UInt8], isSecret: Bool = false) throws(CertificateError) {
        let target = path(name + Self.newSuffix)
        var today = stat()
        let isThere = stat(path(name), &today) == 0
        let isShared = isThere && today.st_mode & 0o777 == 0o640
        let mode: mode_t = isSecret ? (isShared ? 0o640 : 0o600) : 0o644
        let draft = try Self.storing { try FileReplacement(of: path(name), draft: target, mode: 0o600) }
        if isThere, getuid() == 0 { _ = fchown(draft.descriptor, today.st_uid, today.st_gid) }
        guard fchmod(draft.descriptor, mode) == 0 else {
            throw .system("Cannot write '\(target)': \(Self.lastError())")
        }
        try Self.storing {
            try draft.write(bytes)
            try draft.keepDraft()
        }
    }

    /// Renames the file from ``prepare(_:_:isSecret:)`` to its final name.
    func install(_ name: String) throws(CertificateError) {
        try Self.storing { try FileReplacement.commit(draft: path(name + Self.newSuffix), as: path(name)) }
    }

    /// Copies the current file, if there is one, to its `.old` name.
    func keepOld(_ name: String, isSecret: Bool = false) throws(CertificateError) {
        guard exists(name) else { return }
        try prepare(name + Self.oldSuffix, try read(name), isSecret: isSecret)
        try install(name + Self.oldSuffix)
    }

    /// Runs `body` with an exclusive lock on the folder.
    func locked<Result>(_ body: () throws(CertificateError) -> Result) throws(CertificateError) -> Result {
        let descriptor = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else {
            throw .input("Cannot open the folder '\(folder)': \(Self.lastError())")
        }
        defer { close(descriptor) }
        guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
            throw .refused("Another command is changing '\(folder)'. Wait until it has finished")
        }
        return try body()
    }

    /// Whether both paths refer to the same folder.
    func isSame(as other: CertificateFiles) -> Bool {
        var mine = stat()
        var others = stat()
        return stat(folder, &mine) == 0 && stat(other.folder, &others) == 0 && mine.st_dev == others.st_dev
            && mine.st_ino == others.st_ino
    }

    /// Checks that a secret file is accessible only to its owner, except that its group may read it.
    func checkSecret(_ name: String) throws(CertificateError) {
        var facts = stat()
        guard stat(path(name), &facts) == 0 else {
            throw .input("Cannot read '\(path(name))': \(Self.lastError())")
        }
        let mode = facts.st_mode & 0o777
        guard mode & 0o037 == 0 else {
            throw .input(
                "Others than its owner can read the key '\(path(name))' (mode \(String(mode, radix: 8))). Run: chmod "
                    + "600 '\(path(name))'"
            )
        }
    }

    static let newSuffix = ".new"
    static let oldSuffix = ".old"

    private static func storing<Value>(_ body: () throws -> Value) throws(CertificateError) -> Value {
        do { return try body() } catch { throw .system("\(error)") }
    }

    private static func lastError() -> String { String(cString: strerror(errno)) }
}
