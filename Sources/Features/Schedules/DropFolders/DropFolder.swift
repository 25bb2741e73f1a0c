import Foundation
import Glibc
import Hashing
import ProcessKit
import Schedules

/// Why a folder cannot be used now.
struct FolderFailure: Error, CustomStringConvertible {
    let description: String

    /// With the reason that the system has just given.
    init(_ action: String) { description = "cannot \(action): \(String(cString: strerror(errno)))" }

    /// For a file that cannot be taken under its name.
    init(name: [UInt8], _ fault: String) {
        let shown =
            String(validating: name, as: UTF8.self)
            ?? name.map { Unicode.Scalar($0) }
            .map { $0.isASCII ? String($0) : "\\x" + String($0.value, radix: 16, uppercase: true) }.joined()
        description = "the name of the file '\(shown)' \(fault). Rename the file"
    }
}

/// The folder of one schedule, open for one scan. Everything here blocks.
///
/// Whoever drops files may write here, so no link inside is followed, and all access uses descriptors: a link in the
/// place of `.done` must not move files into somebody else's folder.
final class DropFolder: Sendable {
    /// A file in `.work`, which is called `CLAIM-NAME` there.
    struct Claim: Hashable, Sendable {
        /// A time of 16 characters, a dot and 16 hexadecimal digits.
        fileprivate static let length = 33

        let entry: String

        var id: String { String(entry.prefix(Self.length)) }
        var fileName: String { String(entry.unicodeScalars.dropFirst(Self.length + 1)) }
    }

    /// The number of files that one scan considers. Others follow as these leave.
    private static let listLimit = 10_000
    /// A name has 255 bytes, with the claim before it and `.error` after it.
    private static let nameLimit = 255 - Claim.length - 7

    private let path: String
    private let inbox: Int32
    private let work: Int32

    /// Makes the folder if it is not there.
    init(_ path: String) throws {
        try? FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        Self.markTenant(of: URL(filePath: path).deletingLastPathComponent())
        let inbox = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard inbox >= 0 else { throw FolderFailure("open it") }
        do {
            work = try Self.subfolder(".work", of: inbox)
        } catch {
            close(inbox)
            throw error
        }
        (self.path, self.inbox) = (path, inbox)
    }

    deinit {
        close(work)
        close(inbox)
    }

    /// Tells runners that this folder is closed to the default tenant's jobs, as they mark the tenants' folders too.
    private static func markTenant(of folder: URL) {
        guard folder.lastPathComponent.hasPrefix("@") else { return }
        let marks = folder.deletingLastPathComponent().path + "/.thalweg-tenants"
        if mkdir(marks, 0o755) == 0 { chmod(marks, 0o755) }
        close(open("\(marks)/\(folder.lastPathComponent)", O_RDONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0o644))
    }

    private static func subfolder(_ name: String, of parent: Int32) throws -> Int32 {
        mkdirat(parent, name, 0o777)
        let folder = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        guard folder >= 0 else { throw FolderFailure("use '\(name)' as a folder") }
        return folder
    }

    /// The ordinary files of a folder whose names are wanted, and why one of them cannot be taken.
    private static func files(in folder: Int32, nameLimit: Int = .max, where isWanted: (String) -> Bool) throws
        -> (found: [String: FileSettling.Stamp], failure: FolderFailure?)
    {
        let own = openat(folder, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard own >= 0, let listing = fdopendir(own) else { throw FolderFailure("list it") }
        defer { closedir(listing) }
        var (found, failure) = ([String: FileSettling.Stamp](), FolderFailure?.none)
        while found.count < listLimit {
            errno = 0
            guard let entry = readdir(listing) else { return (found, errno == 0 ? failure : FolderFailure("list it")) }
            // An entry is only as long as its name.
            let start = UnsafeRawPointer(entry) + (MemoryLayout<dirent>.offset(of: \.d_name) ?? 0)
            let text = start.assumingMemoryBound(to: CChar.self)
            let bytes = Array(UnsafeRawBufferPointer(start: start, count: strlen(text)))
            let name = String(validating: bytes, as: UTF8.self)
            // As Latin-1, a name from Windows matches the pattern that was meant for it.
            guard isWanted(name ?? String(String.UnicodeScalarView(bytes.map { Unicode.Scalar($0) }))) else { continue }
            var status = stat()
            guard fstatat(folder, text, &status, AT_SYMLINK_NOFOLLOW) == 0 else {
                if errno != ENOENT { failure = FolderFailure("examine '\(String(decoding: bytes, as: UTF8.self))'") }
                continue
            }
            guard status.st_mode & S_IFMT == S_IFREG else { continue }
            guard let name, bytes.count <= nameLimit else {
                failure = FolderFailure(name: bytes, name == nil ? "is not UTF-8" : "has more than \(nameLimit) bytes")
                continue
            }
            let times = [status.st_mtim, status.st_ctim].flatMap { [Int64($0.tv_sec), Int64($0.tv_nsec)] }
            found[name] = [Int64(truncatingIfNeeded: status.st_ino), Int64(status.st_size)] + times
        }
        return (found, failure)
    }

    func waiting(matching pattern: String) throws -> (found: [String: FileSettling.Stamp], failure: FolderFailure?) {
        try Self.files(in: inbox, nameLimit: Self.nameLimit) {
            FileSettling.isCandidate($0) && fnmatch(pattern.lowercased(), $0.lowercased(), 0) == 0
        }
    }

    /// The oldest first.
    func claims() throws -> [Claim] { try Self.claims(in: work) }

    /// The files in `.failed`, and the notes beside them.
    func failedClaims() throws -> [Claim] {
        let failed = openat(inbox, ".failed", O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        guard failed >= 0 else { return [] }
        defer { close(failed) }
        return try Self.claims(in: failed)
    }

    /// Moves a file from `.failed` to `.done`, and removes its note.
    ///
    /// - Parameter entries: those of one claim. The note has the longer name.
    func settleRepaired(_ entries: [Claim]) throws {
        let failed = try Self.subfolder(".failed", of: inbox)
        defer { close(failed) }
        let done = try Self.subfolder(".done", of: inbox)
        defer { close(done) }
        guard let file = entries.first?.entry else { return }
        unlinkat(failed, file + ".error", 0)
        guard renameat(failed, file, done, file) == 0 || errno == ENOENT else { throw FolderFailure("move '\(file)'") }
    }

    private static func claims(in folder: Int32) throws -> [Claim] {
        try files(in: folder) {
            $0.prefixMatch(of: #/[0-9]{8}T[0-9]{6}Z\.[0-9a-f]{16}-./#.matchingSemantics(.unicodeScalar)) != nil
        }
        .found.keys.sorted().map { Claim(entry: $0) }
    }

    /// Takes a file by one rename: of several nodes that share the folder, one gets it.
    func claim(_ name: String) throws {
        var now = timespec()
        clock_gettime(CLOCK_REALTIME, &now)
        let time = Date(timeIntervalSince1970: Double(now.tv_sec)).formatted(.iso8601)
            .filter { !"-:".contains($0) }
        // The microseconds come first, so that claims are in their order within a second, too.
        let unique = String(UInt64(now.tv_nsec / 1_000) << 44 | .random(in: 0..<1 << 44), radix: 16)
        let entry = "\(time).\(String(repeating: "0", count: 16 - unique.count))\(unique)-\(name)"
        guard renameat(inbox, name, work, entry) == 0 || errno == ENOENT else { throw FolderFailure("move '\(name)'") }
    }

    /// A descriptor that the caller closes; nil if the file is gone.
    func openFile(of claim: Claim) throws -> Int32? {
        let file = openat(work, claim.entry, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
        guard file >= 0 || errno == ENOENT else { throw FolderFailure("read '\(claim.entry)'") }
        return file < 0 ? nil : file
    }

    /// A claim as it is reported to the group; nil if its file is gone.
    func offer(of claim: Claim, to schedule: ScheduleAddress) throws -> OfferFile? {
        guard let file = try openFile(of: claim) else { return nil }
        defer { close(file) }
        var status = stat()
        guard fstat(file, &status) == 0 else { throw FolderFailure("read '\(claim.entry)'") }
        // No further than its size now: somebody may still hold it open and write for ever.
        var left = Int(status.st_size)
        let hash = try Digest.ofPieces { buffer in
            let count = read(file, &buffer, min(left, buffer.count))
            guard count >= 0 else { throw FolderFailure("read '\(claim.entry)'") }
            left -= count
            return count
        }
        // A power cut must not undo the claim of a file that has a run. Some network file systems cannot do this.
        _ = fsync(work)
        return OfferFile(
            schedule,
            claim: claim.id,
            fileName: claim.fileName,
            path: "\(path)/.work/\(claim.entry)",
            size: Int64(status.st_size),
            sha256: Digest.hexadecimal(hash)
        )
    }

    /// Moves a file to `.done`, or with a reason to `.failed`. Another node may have been quicker.
    func settle(_ claim: Claim, failure reason: String?) throws {
        let target = try Self.subfolder(reason == nil ? ".done" : ".failed", of: inbox)
        defer { close(target) }
        if let reason {
            // First, so that no failed file is without its reason after a crash. A full disk does not hold the file up.
            let note = openat(target, claim.entry + ".error", O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o666)
            if note >= 0 {
                _ = write(note, reason + "\n", reason.utf8.count + 1)
                close(note)
            }
        }
        guard renameat(work, claim.entry, target, claim.entry) == 0 || errno == ENOENT else {
            throw FolderFailure("move '\(claim.entry)'")
        }
    }
}
