import Glibc
import JobKit
import ProcessKit

/// Runs `gpg` in a home of its own, which has only the keys that it is given, and never reaches the network. All of it
/// blocks.
struct GnuPG {
    /// What one run has said.
    struct Report {
        let isSuccess: Bool
        /// The words of each status line (GnuPG's `doc/DETAILS`).
        let status: [[Substring]]
        let errors: String

        func lines(_ keyword: Substring) -> [[Substring]] { status.filter { $0.first == keyword } }
        func has(_ keywords: Substring...) -> Bool { keywords.contains { !lines($0).isEmpty } }

        /// The end of its messages, on one line.
        var reason: String {
            let lines = errors.split(separator: "\n").filter { $0.hasPrefix("gpg: ") }.map { $0.dropFirst(5) }
            return String(lines.suffix(3).joined(separator: "; ").suffix(400))
        }
    }

    private static let programs = "/usr/bin/"
    private static let options = [
        "--batch", "--no-tty", "--no-options", "--disable-dirmngr", "--no-auto-key-locate", "--no-auto-key-retrieve",
        "--no-auto-key-import", "--no-random-seed-file", "--trust-model", "always", "--pinentry-mode", "loopback",
    ]
    /// The agent's sockets are in the home, and the path of a socket has at most 107 bytes.
    private static let longestParent = 60
    private static let reportBytes = 1 << 20

    private let home: String
    private let check: () throws -> Void

    /// - Parameters:
    ///   - usesSecrets: whether a private key will be used, which only an agent can do.
    ///   - check: is called while it waits, and ends the program by throwing.
    static func with<Value>(
        usesSecrets: Bool = false,
        check: @escaping () throws -> Void,
        _ body: (GnuPG) throws -> Value
    ) throws -> Value {
        for name in usesSecrets ? ["gpg", "gpg-agent"] : ["gpg"] where access(programs + name, X_OK) != 0 {
            throw JobFailure.unsupported("\(name) is missing. Install it with: apt install gpg gpg-agent")
        }
        let isTooLong = SystemText.environment("TMPDIR")?.utf8.count ?? 0 > longestParent
        let folder = try RunnerFolder(in: isTooLong ? "/tmp" : nil)
        defer { folder.remove() }
        let gpg = GnuPG(home: folder.home, check: check)
        defer { if usesSecrets { gpg.stopAgent() } }
        if usesSecrets { try gpg.startAgent() }
        return try body(gpg)
    }

    /// Puts a file into the home, and returns its path.
    func file(_ name: String, _ bytes: some Collection<UInt8>) throws -> String {
        try Files.write(bytes, to: "\(home)/\(name)")
        return "\(home)/\(name)"
    }

    /// The keys of an armored text, without importing them.
    func keys(in text: String) throws -> [PGPKey] {
        let listing = try ScratchFile()
        defer { withExtendedLifetime(listing) {} }
        // Under the model `always`, GnuPG makes no trust database, and then misses it for a key that has expired.
        let options = ["--trust-model", "pgp", "--with-colons", "--show-keys"]
        // A part of the list would leave recipients out.
        guard try run(options, input: Self.source(text), output: listing).isSuccess else { return [] }
        return PGPKey.all(in: Files.text(Self.path(of: listing.file)) ?? "")
    }

    func add(_ text: String) throws {
        let report = try run(["--import"], input: Self.source(text))
        // A failure here is the machine's, since the keys could be listed.
        guard report.isSuccess else { throw JobFailure("FILE", "GnuPG cannot load the keys: \(report.reason)") }
    }

    func run(_ arguments: [String], input: FileSource, output: ScratchFile? = nil) throws -> Report {
        let (status, errors) = (try file("status", []), try file("errors", []))
        let own = ["--homedir", home, "--status-file", status, "--output", "-", "--no-autostart"]
        let process = try ChildProcess(
            [Self.programs + "gpg"] + Self.options + own + arguments,
            input: .file(Self.path(of: input.file)),
            output: output.map { .descriptor($0.file.number) } ?? .errors,
            errors: errors,
            environment: ["LC_ALL": "C"]
        )
        var ending: ChildProcess.Ending?
        while ending == nil {
            try check()
            ending = waitFor(seconds: 0.2, every: 0.005) { process.ending }
            guard [status, errors].allSatisfy({ Files.size($0) ?? 0 <= Self.reportBytes }) else {
                throw JobFailure.badContent("\(quoted(input.path)) has far more parts than an OpenPGP message needs")
            }
        }
        try input.checkUnchanged()
        let lines = (Files.text(status) ?? "").split(separator: "\n").map { $0.split(separator: " ").dropFirst() }
        let report = Report(
            isSuccess: ending == .exited(0),
            status: lines.map { Array($0) },
            errors: Files.text(errors) ?? ""
        )
        if case .signaled(let number)? = ending { throw JobFailure("FILE", "GnuPG was ended by signal \(number)") }
        if !report.isSuccess, let output, report.errors.contains("No space left on device") {
            throw JobFailure.file("write", output.folderPath, ENOSPC)
        }
        return report
    }

    /// Opens what the descriptor has open, from its start, even if that has no name.
    private static func path(of file: Descriptor) -> String { "/proc/self/fd/\(file.number)" }

    private static func source(_ text: String) throws -> FileSource {
        let file = try ScratchFile()
        try file.write(Array((text.trimmingPrefix("\u{FEFF}") + "\n").utf8))
        return try file.source()
    }

    /// - Returns: whether it has succeeded, and what it has printed.
    private func tool(_ name: String, _ arguments: [String]) throws -> (isSuccess: Bool, text: String) {
        let log = try file("\(name).log", [])
        let process = try ChildProcess([Self.programs + name, "--homedir", home] + arguments, errors: log)
        return (process.waitForEnd(seconds: 30) == .exited(0), Files.text(log) ?? "")
    }

    private func startAgent() throws {
        // The passphrase lies beside the key, so the agent need not spend time on protecting that again.
        let (isSuccess, text) = try tool("gpg-agent", ["--daemon", "--disable-scdaemon", "--s2k-count", "65536"])
        guard isSuccess else { throw JobFailure("FILE", "GnuPG's agent does not start: \(quoted(text))") }
    }

    /// If this fails, the agent ends by itself once its home is gone.
    private func stopAgent() {
        let answer = try? tool("gpg-connect-agent", ["--no-autostart", "getinfo pid", "killagent", "/bye"]).text
        let line = answer?.split(separator: "\n").first { $0.hasPrefix("D ") }
        if let agent = line.flatMap({ pid_t($0.dropFirst(2)) }), agent > 0 {
            // The first process of a container inherits the agent, and nobody else would reap it.
            _ = waitFor(seconds: 5, every: 0.005) { waitpid(agent, nil, WNOHANG) == 0 ? nil : true }
        }
        // Its sockets may be below /run/user.
        _ = try? tool("gpgconf", ["--remove-socketdir"])
    }
}
