import Glibc
import ProcessKit
import Synchronization

/// The program of this process, which a node or a runner replaces in place by the installed one.
package struct OwnProgram: Sendable {
    /// What a program passes to its successor: words, to which later releases may only add.
    private static let variable = "THALWEG_PREDECESSOR"
    private static let running = "/proc/self/exe"
    private static let installed = Mutex<(file: [Int], version: String)?>(nil)
    private static let registered = Mutex<OwnProgram?>(nil)

    package let version: String
    /// The path that the process was started by. No other is ever executed.
    package let path: String
    /// When the process began, whatever it has executed since, in milliseconds since 1970.
    package let launchedAt: Int64
    /// The last restart of the cluster that this process took part in.
    package let restartKey: String?
    /// By which the cluster knew the predecessor, if that was a runner.
    package let runnerToken: String?
    private let unitDigest: String?

    package static var current: OwnProgram { registered.withLock { $0 } ?? OwnProgram(version: "", words: []) }

    /// Call it before any thread or child process starts.
    package static func register(version: String) {
        let words = SystemText.environment(variable)?.split(separator: " ").map(String.init) ?? []
        unsetenv(variable)
        registered.withLock { $0 = OwnProgram(version: version, words: words) }
    }

    private init(version: String, words: [String]) {
        func word(_ place: Int) -> String? { place < words.count && words[place] != "-" ? words[place] : nil }
        var now = timespec()
        clock_gettime(CLOCK_REALTIME, &now)
        self.version = version
        launchedAt = word(0).flatMap { Int64($0) } ?? Int64(now.tv_sec * 1_000 + now.tv_nsec / 1_000_000)
        unitDigest = word(1) ?? ServiceUnit.own?.digest
        restartKey = word(2)
        runnerToken = word(3)
        // The first argument keeps a symbolic link, which an upgrade may point elsewhere.
        let (first, gone) = (CommandLine.arguments.first ?? "", " (deleted)")
        let file = first.hasPrefix("/") ? first : (try? SystemText.ownExecutable()) ?? Self.running
        path = file.hasSuffix(gone) ? String(file.dropLast(gone.count)) : file
    }

    /// Whether `path` no longer leads to the file that runs.
    package var isReplaced: Bool {
        var (installed, own) = (stat(), stat())
        guard stat(Self.running, &own) == 0 else { return false }
        return stat(path, &installed) != 0 || installed.st_dev != own.st_dev || installed.st_ino != own.st_ino
    }

    /// The version that the installed program prints; nil if that is the running one, and empty if it fails. Blocks.
    package var installedVersion: String? {
        guard isReplaced else { return nil }
        var facts = stat()
        _ = stat(path, &facts)
        let file = [Int(truncatingIfNeeded: facts.st_ino), facts.st_ctim.tv_sec, facts.st_ctim.tv_nsec]
        if let known = Self.installed.withLock({ $0 }), known.file == file { return known.version }
        guard let result = try? CommandResult.of([path, "--version"], seconds: 10) else { return "" }
        let version = result.isSuccess ? String(result.lines.first?.prefix(40) ?? "") : ""
        Self.installed.withLock { $0 = (file, version) }
        return version
    }

    /// The name of this process's systemd unit, if its files have changed since systemd started the process.
    package var changedUnit: String? {
        guard let unit = ServiceUnit.own, unit.digest != unitDigest else { return nil }
        return unit.name
    }

    package static var descriptors: [Int32] { Files.names(in: "/proc/self/fd").compactMap { Int32($0) } }

    /// Starts anew in the same process. Returns only by throwing.
    ///
    /// - Parameters:
    ///   - key: of the cluster's restart, which alone executes the installed file; nil keeps the running one.
    ///   - socket: stays open.
    package func execute(forRestart key: String?, runnerToken: String? = nil, keeping socket: Int32? = nil) throws {
        for descriptor in Self.descriptors where descriptor > STDERR_FILENO && descriptor != socket {
            _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
        }
        let words = ["\(launchedAt)", unitDigest, key ?? restartKey, runnerToken]
        setenv(Self.variable, words.map { $0 ?? "-" }.joined(separator: " "), 1)
        // The new program would inherit this thread's blocked signals.
        var none = sigset_t()
        sigemptyset(&none)
        pthread_sigmask(SIG_SETMASK, &none, nil)
        // By its path, which names the process. If that fails, the running file is better than nothing.
        if key != nil || !isReplaced { execv(path, CommandLine.unsafeArgv) }
        execv(Self.running, CommandLine.unsafeArgv)
        throw SystemFailure("thalweg cannot restart itself: \(String(cString: strerror(errno))); start it again")
    }
}
