import CMIME
import Glibc
import JobKit
import ProcessKit

/// A mail as GMime has taken it apart (`CMIME.h`). The decoded parts are in a temporary file.
struct ParsedMail {
    struct Part {
        /// In lower case.
        let type: String
        let name: MailCharset.Decoded?
        let charset: String?
        let contentID: String?
        let isMarkedAsAttachment: Bool
        /// Where its content is in `file`.
        let range: Range<Int>
    }

    /// Headers that are read from a mail that is too much for the parser.
    private static let headBytes = 64 << 10

    let file: FileSource
    private var headers: [String: [[UInt8]]] = [:]
    private(set) var parts: [Part] = []
    /// Why the mail cannot be parsed.
    private(set) var error: String?

    /// Blocks. It throws only for faults of this machine, never for those of the mail.
    init(_ raw: FileSource, _ attempt: Attempt) throws {
        let whole = try Self.run(on: raw, bytes: raw.size, attempt)
        file =
            try whole ?? Self.run(on: raw, bytes: min(raw.size, Self.headBytes), attempt) ?? ScratchFile().source()
        try readRecords(attempt)
        if whole == nil {
            error = "the parser failed, or needed over \(CMIME_MEMORY_MEBIBYTES) MiB or \(CMIME_CPU_SECONDS) s"
        }
    }

    /// The values of the records with this name.
    func values(_ name: String) -> [String] { (headers[name] ?? []).map { MailCharset.decode($0, label: nil).text } }

    /// Programs that do not encode their headers write them in the charset of the text.
    func header(_ name: String) -> RawHeader? {
        headers[name]?.first.map { RawHeader($0, charset: parts.first?.charset) }
    }

    /// Fails if GMime is not installed.
    static func checkParser(_ attempt: Attempt) throws { _ = try run(on: ScratchFile().source(), bytes: 0, attempt) }

    /// - Returns: the records; nil if the mail has crashed the parser or exceeded its limits.
    private static func run(on raw: FileSource, bytes: Int, _ attempt: Attempt) throws -> FileSource? {
        let output = try ScratchFile()
        var (process, status) = (pid_t(0), Int32(0))
        let error = cmime_start(raw.file.number, Int64(bytes), output.file.number, &process)
        guard error == 0 else {
            throw JobFailure("NOT_STARTED", "cannot start the MIME parser: \(SystemText.message(error))")
        }
        var ended = pid_t(0)
        while ended == 0 {
            MonotonicClock.sleep(seconds: 0.002)
            if attempt.isStopped { kill(process, SIGKILL) }
            ended = waitpid(process, &status, WNOHANG)
        }
        try attempt.check()
        let (signal, code) = (status & 0x7F, Int(status >> 8 & 0xFF))
        if ended == process, status == 0 { return try output.source() }
        if [SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT, SIGTRAP, SIGXCPU].contains(signal) { return nil }
        switch code {
        case CMIME_NO_LIBRARY:
            throw JobFailure.unsupported("Reading mail needs GMime, which is missing. Install libgmime-3.0-0")
        case CMIME_CANNOT_WRITE: throw JobFailure.file("write", output.folderPath, ENOSPC)
        default: throw JobFailure("FAILED", "the MIME parser ended with signal \(signal), exit code \(code)")
        }
    }

    private mutating func readRecords(_ attempt: Attempt) throws {
        var (offset, properties) = (0, [String: [UInt8]]())
        while offset < file.size {
            let head = try file.piece(at: offset, limit: 64, attempt)
            guard let end = head.firstIndex(of: 10), end + 9 <= head.count else { throw Self.damage }
            let name = String(decoding: head[..<end], as: UTF8.self)
            let length = head.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: end + 1, as: Int.self) }
            let start = offset + end + 9
            guard length >= 0, length <= file.size - start else { throw Self.damage }
            offset = start + length
            if name == "content" {
                parts.append(part(properties, at: start..<offset))
                properties = [:]
                continue
            }
            let value = try file.piece(at: start, limit: min(length, CMIME_VALUE_BYTES), attempt)
            if name == "error" {
                error = String(decoding: value, as: UTF8.self)
            } else if name.hasPrefix("part.") {
                properties[name] = value
            } else {
                headers[name, default: []].append(value)
            }
        }
    }

    private func part(_ properties: [String: [UInt8]], at range: Range<Int>) -> Part {
        func text(_ name: String) -> String? { properties["part." + name].map { String(decoding: $0, as: UTF8.self) } }
        func parameter(_ name: String, of header: String) -> MailCharset.Decoded? {
            properties["part." + header].flatMap { RawHeader($0, charset: parts.first?.charset).parameter(name) }
                .flatMap { $0.text.isEmpty ? nil : $0 }
        }
        return Part(
            type: text("type")?.lowercased() ?? "",
            name: parameter("filename", of: "Content-Disposition") ?? parameter("name", of: "Content-Type"),
            charset: text("charset"),
            contentID: text("id"),
            isMarkedAsAttachment: text("disposition")?.lowercased() == "attachment",
            range: range
        )
    }

    private static var damage: JobFailure { JobFailure("FAILED", "the output of the MIME parser is damaged") }
}
