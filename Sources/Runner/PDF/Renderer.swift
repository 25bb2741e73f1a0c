import CPDFRenderer
import Glibc
import JSON
import JobKit
import ProcessKit
import Synchronization

struct RenderLimits: Sendable {
    var seconds = 120
    var megabytes = 1_024
}

/// A child process that runs `renderer.py`, which describes the protocol. One job uses it at a time, and every call
/// blocks. The process and its folder end with this object.
final class Renderer: Sendable {
    struct Document {
        let file: FileSource
        let pages: Int
        /// What the document lacks.
        let warnings: [String]
        /// What was ignored without a loss of content, such as a style.
        let notes: [String]
    }

    private struct State {
        var isReusable = true
        /// What the current job has added.
        var files = 0
        var bytes = 0
    }

    /// The files of one job.
    private static let inputLimit = (bytes: 1 << 30, files: 2_000)
    /// Python and Pango return little memory, so a process that has grown beyond this is replaced.
    private static let reuseLimit = 256 << 20
    private static let messageLimit = 1 << 20

    private let temporary: RunnerFolder
    private let folder: String
    private let channel: Descriptor
    private let process: ChildProcess
    private let state = Mutex(State())

    init(python: String) throws {
        guard access(python, X_OK) == 0 else {
            throw JobFailure.unsupported(
                "There is no \(quoted(python)) to run WeasyPrint. Install the package 'weasyprint'"
            )
        }
        var ends: [Int32] = [-1, -1]
        socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends)
        let own = try Descriptor(ends[0], "open", "a socket")
        defer { close(ends[1]) }
        var made: RunnerFolder?
        do {
            let temporary = try RunnerFolder()
            made = temporary
            let folder = try Files.absolute(temporary.home)
            try Files.makeFolder(folder + "/work")
            try Files.write(Array(String(cString: pdfRendererScript()).utf8), to: folder + "/renderer.py")
            // The runner's environment may hold credentials. A fixed date and seed make equal input give equal bytes.
            let environment = [
                "PATH=/usr/local/bin:/usr/bin:/bin", "LANG=C.UTF-8", "HOME=\(folder)", "TMPDIR=\(folder)",
                "SOURCE_DATE_EPOCH=0", "PYTHONHASHSEED=0", "OPENBLAS_NUM_THREADS=1",
            ]
            process = try ChildProcess(
                ["/usr/bin/env", "-i"] + environment + [python, folder + "/renderer.py"],
                output: .descriptor(ends[1]),
                errors: folder + "/errors"
            )
            (self.temporary, self.folder, channel) = (temporary, folder, own)
        } catch {
            made?.remove()
            throw JobFailure("NOT_STARTED", "The PDF renderer cannot be started: \(error)")
        }
    }

    deinit {
        process.kill()
        temporary.remove()
    }

    var isReusable: Bool { state.withLock { $0.isReusable } && process.isRunning && residentBytes <= Self.reuseLimit }

    // MARK: Files

    /// - Returns: the path for a request.
    func add(_ bytes: [UInt8]) throws -> String {
        let (file, path) = try newFile(size: bytes.count)
        try file.write(bytes, path: path)
        return path
    }

    func add(_ source: FileSource, _ attempt: Attempt) throws -> String {
        let (file, path) = try newFile(size: source.size)
        try source.forEachPiece(attempt) { try file.write($0, path: path) }
        return path
    }

    private func newFile(size: Int) throws -> (Descriptor, String) {
        let (files, bytes) = state.withLock { state in
            (state.files, state.bytes) = (state.files + 1, state.bytes + size)
            return (state.files, state.bytes)
        }
        guard files <= Self.inputLimit.files, bytes <= Self.inputLimit.bytes else {
            throw JobFailure.tooLarge("The PDF is made from more than 1 GiB or 2000 files. Use fewer or smaller ones")
        }
        let path = "\(folder)/work/\(files)"
        return (try Descriptor(open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600), "write", path), path)
    }

    /// Leaves nothing of one job for the next.
    func removeFiles() {
        for name in Files.names(in: folder + "/work") { unlink("\(folder)/work/\(name)") }
        truncate(folder + "/errors", 0)
        state.withLock { ($0.files, $0.bytes) = (0, 0) }
    }

    // MARK: Requests

    /// - Parameter resource: opens a file that the template refers to.
    func perform(
        _ fields: JSONObject,
        _ limits: RenderLimits,
        _ attempt: Attempt,
        resource: (String) throws -> FileSource
    ) throws -> Document {
        // A process that has not given its final reply may still be at work.
        state.withLock { $0.isReusable = false }
        defer { if !state.withLock({ $0.isReusable }) { process.kill() } }
        let (deadline, output) = (Attempt.now + Int64(limits.seconds) * 1_000, folder + "/work/output")
        var request = fields
        request.set("output", .string(output))
        request.set("seconds", .count(limits.seconds))
        request.set("megabytes", .count(limits.megabytes))
        var reply = try ask(.object(request), until: deadline, limits, attempt)
        while let path = reply["fetch"]?.stringValue {
            let file = try add(resource(path), attempt)
            reply = try ask(JSONValue(members: ["file": .string(file)]), until: deadline, limits, attempt)
        }
        if reply["code"] == .string("MEMORY") { throw Self.outOfMemory(limits) }
        state.withLock { $0.isReusable = true }
        if let code = reply["code"]?.stringValue {
            throw JobFailure(code, reply["text"]?.stringValue ?? "", isFinal: true)
        }
        return Document(
            file: try FileSource(FilePlace(folder: Descriptor(folder: folder + "/work"), name: "output", path: output)),
            pages: Int(reply["pages"]?.int64Value ?? 0),
            warnings: reply["warnings"]?.arrayValue?.compactMap(\.stringValue) ?? [],
            notes: reply["notes"]?.arrayValue?.compactMap(\.stringValue) ?? []
        )
    }

    /// Sends a line and waits for one, while it watches the limits.
    private func ask(_ message: JSONValue, until deadline: Int64, _ limits: RenderLimits, _ attempt: Attempt) throws
        -> JSONObject
    {
        var (unsent, line) = ((message.serialized() + [10])[...], [UInt8]())
        var buffer = [UInt8](repeating: 0, count: 16 << 10)
        while line.last != 10 {
            try attempt.check()
            guard Attempt.now < deadline else {
                let text = "The PDF takes more than \(limits.seconds) s. Make it shorter, or raise 'limits.seconds'"
                throw JobFailure("TIMEOUT", text)
            }
            guard residentBytes <= limits.megabytes << 20 else { throw Self.outOfMemory(limits) }
            var watched = pollfd(fd: channel.number, events: Int16(unsent.isEmpty ? POLLIN : POLLOUT), revents: 0)
            guard poll(&watched, 1, 50) > 0 else { continue }
            let flags = Int32(MSG_NOSIGNAL | MSG_DONTWAIT)
            let count =
                unsent.isEmpty
                ? recv(channel.number, &buffer, 16 << 10, flags)
                : unsent.withUnsafeBytes { send(channel.number, $0.baseAddress, $0.count, flags) }
            if count < 0, errno == EINTR || errno == EAGAIN { continue }
            guard count > 0, line.count < Self.messageLimit else { throw crash() }
            if unsent.isEmpty { line += buffer[..<count] } else { unsent = unsent.dropFirst(count) }
        }
        guard let reply = (try? JSONParser.parse(line))?.objectValue else { throw crash() }
        return reply
    }

    var residentBytes: Int {
        let pages = Files.text("/proc/\(process.identifier)/statm")?.split(separator: " ").dropFirst().first
        return (pages.flatMap { Int($0) } ?? 0) * Int(getpagesize())
    }

    private static func outOfMemory(_ limits: RenderLimits) -> JobFailure {
        .tooLarge(
            "The PDF needs more than \(limits.megabytes) MB of memory. Use fewer pages or smaller images, or raise "
                + "'limits.memoryMegabytes'"
        )
    }

    private func crash() -> JobFailure {
        let errors = Files.contents(folder + "/errors", limit: 64 << 10) ?? []
        let lines = String(decoding: errors.suffix(500), as: UTF8.self).split(separator: "\n").suffix(3)
        let ending = process.waitForEnd(seconds: 1).map { "ended with \($0)" } ?? "sent an invalid message"
        return JobFailure("RENDERER", (["The PDF renderer \(ending)"[...]] + lines).joined(separator: ": "))
    }
}
