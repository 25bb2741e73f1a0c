import Basics
import Foundation
import Glibc
import Schedules
import StateMachine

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
        Self.make(path)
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

    /// Makes a folder and its parents. One in a folder that is shared with a group is shared too, whatever the umask.
    private static func make(_ path: String) {
        var missing: [String] = []
        var parent = path
        while access(parent, F_OK) != 0, parent.count > 1 {
            missing.insert(parent, at: 0)
            parent = URL(fileURLWithPath: parent).deletingLastPathComponent().path
        }
        var status = stat()
        guard !missing.isEmpty, stat(parent, &status) == 0, status.st_mode & S_ISGID != 0 else {
            for folder in missing { mkdir(folder, 0o777) }
            return
        }
        let folders = missing + [".work", ".done", ".failed"].map { "\(path)/\($0)" }
        let mode = status.st_mode & 0o2777
        let finished = DispatchSemaphore(value: 0)
        Thread {
            makeShared(folders, mode: mode)
            finished.signal()
        }.start()
        finished.wait()
    }

    /// The node's unit forbids setting the setgid bit, and `chmod` without it clears it, so that senders' files would
    /// not get the group. `mkdir` inherits it, but needs an empty umask. So this needs a thread that ends afterwards.
    private static func makeShared(_ folders: [String], mode: mode_t) {
        typealias Unshare = @convention(c) (Int32) -> Int32
        let cloneFS: Int32 = 0x200
        // Gives this thread a umask of its own. Containers may refuse that, but allow the bit.
        if dlsym(nil, "unshare").map({ unsafeBitCast($0, to: Unshare.self)(cloneFS) }) == 0 { umask(0) }
        // All are made first, so that they inherit the group.
        let made = folders.filter { mkdir($0, mode & 0o777) == 0 }
        var status = stat()
        for folder in made.reversed() where stat(folder, &status) == 0 && status.st_mode & 0o2777 != mode {
            if chmod(folder, mode) != 0 { chmod(folder, mode & 0o777) }
        }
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
            found[name] = stamp(status) + [Int64(status.st_ctim.tv_sec), Int64(status.st_ctim.tv_nsec)]
        }
        return (found, failure)
    }

    /// What differs once a file is written to, but not when it is moved.
    private static func stamp(_ status: stat) -> FileSettling.Stamp {
        [Int64(truncatingIfNeeded: status.st_ino), Int64(status.st_size)]
            + [Int64(status.st_mtim.tv_sec), Int64(status.st_mtim.tv_nsec)]
    }

    /// Nil if its file is gone.
    func stamp(of claim: Claim) -> FileSettling.Stamp? { Self.stamp(of: claim, in: work) }

    private static func stamp(of claim: Claim, in folder: Int32) -> FileSettling.Stamp? {
        var status = stat()
        return fstatat(folder, claim.entry, &status, AT_SYMLINK_NOFOLLOW) == 0 ? stamp(status) : nil
    }

    /// Moves those files from `.done` back to `.work` that have been written to since.
    func reopen(_ files: [Claim: FileSettling.Stamp]) -> [Claim] {
        let done = openat(inbox, ".done", O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        guard done >= 0 else { return [] }
        defer { close(done) }
        return files.filter { Self.stamp(of: $0.key, in: done) ?? $0.value != $0.value }.keys
            .filter { renameat(done, $0.entry, work, $0.entry) == 0 }
    }

    /// Puts a file back where it was dropped. If a later one has its name, it keeps that of its claim.
    func giveBack(_ claim: Claim) throws {
        let name = faccessat(inbox, claim.fileName, F_OK, 0) == 0 ? claim.entry : claim.fileName
        guard renameat(work, claim.entry, inbox, name) == 0 || errno == ENOENT else {
            throw FolderFailure("move '\(claim.entry)'")
        }
    }

    func isOpenForWriting(_ name: String, by writers: Writers, as number: Int32) -> Bool {
        writers.isWriting(name, in: number, descriptor: inbox)
    }

    /// Like `S_IFDIR`; 0 if there is nothing.
    static func kind(of path: String) -> mode_t {
        var status = stat()
        return lstat(path, &status) == 0 ? status.st_mode & S_IFMT : 0
    }

    /// The schedules whose folders below a root have claimed files.
    static func withClaims(below root: String) -> [ScheduleAddress] {
        func names(_ path: String) -> [String] { (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? [] }
        let tenants = names(root).filter { $0.hasPrefix("@") }.map { ("\(root)/\($0)", String($0.dropFirst())) }
        return ([(root, defaultTenantID)] + tenants).flatMap { path, tenantID in
            names(path).filter { !names("\(path)/\($0)/.work").isEmpty }.map { ScheduleAddress($0, tenantID: tenantID) }
        }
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
