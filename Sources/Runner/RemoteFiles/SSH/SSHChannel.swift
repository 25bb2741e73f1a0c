import Basics
import CSSH
import JobKit
import Synchronization

/// A byte stream to the SFTP subsystem or a command of a server whose host key has been verified.
final class SSHChannel: ReusableSession {
    private static let connectSeconds = 30
    /// A server shows one host key in each connection. These are their types, with the algorithms that ask for them.
    private static let hostKeyTypes: [(name: String, algorithms: String)] =
        ["ssh-ed25519", "ecdsa-sha2-nistp256", "ecdsa-sha2-nistp384", "ecdsa-sha2-nistp521"].map { ($0, $0) } + [
            ("ssh-rsa", "rsa-sha2-512,rsa-sha2-256,ssh-rsa")
        ]
    /// The type of each fingerprint that has matched. Servers penalise connections that end before a login.
    private static let knownTypes = Mutex<[String: String]>([:])

    let openedAt = Attempt.now
    /// Whoever takes an idle channel sets this first.
    unowned var session: RemoteSession
    private var handle: OpaquePointer?
    private var deadline: Int64 = 0
    /// Why the session has ended a wait.
    private var interruption: (any Error)?

    /// Connects, logs in, and starts the command. Without one, it starts SFTP.
    init(_ session: RemoteSession, to purpose: String, command: String? = nil) throws {
        self.session = session
        try connectToKnownKey(purpose)
        let (user, secrets) = (session.server.settings["user"] ?? "", session.server.secrets)
        let (password, key) = (secrets["password"], secrets["privateKey"].map { $0 + "\n" })
        try run(purpose) { cssh_log_in(handle, user, password, key, secrets["passphrase"]) }
        try run(purpose) { cssh_start(handle, command) }
    }

    deinit { quit() }

    var isOpen: Bool { cssh_is_open(handle) }

    func write(_ bytes: [UInt8], to purpose: String) throws {
        try run(purpose) { cssh_write(handle, bytes, bytes.count) }
    }

    func read(_ count: Int, to purpose: String) throws -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        try run(purpose) { cssh_read(handle, &bytes, count) }
        return bytes
    }

    func quit() { if let handle = exchange(&handle, with: nil) { cssh_close(handle) } }

    // MARK: Commands

    /// - Returns: how many bytes have arrived.
    func receive(into buffer: inout [UInt8], fromErrors: Bool) -> Int {
        let size = buffer.count
        return cssh_receive(handle, &buffer, size, fromErrors)
    }

    func state(waiting: Bool) -> cssh_state { cssh_command_state(handle, waiting) }
    func endInput() { cssh_end_input(handle) }
    func keepAlive() { cssh_keep_alive(handle) }
    func hasEchoed() -> Bool { cssh_has_echoed(handle) }

    // MARK: Host keys

    /// Asks for one type of key after another, until the server shows one that the connection lists.
    private func connectToKnownKey(_ purpose: String) throws {
        let trusted = session.server.hostKeys
        let known = Self.knownTypes.withLock { types in trusted.compactMap { types[$0] } }
        var types = Self.hostKeyTypes.filter { known.contains($0.name) }
        types += Self.hostKeyTypes.filter { !known.contains($0.name) }
        var shown: [String] = []
        while !types.isEmpty {
            let key: (type: String, fingerprint: String)
            do {
                key = try connect(offering: types.map(\.algorithms), purpose)
            } catch let failure as JobFailure where failure.code == "NOT_SUPPORTED" && !shown.isEmpty {
                break
            }
            if trusted.contains(key.fingerprint) {
                return Self.knownTypes.withLock { $0[key.fingerprint] = key.type }
            }
            shown.append(key.fingerprint)
            guard !trusted.isEmpty, let index = types.firstIndex(where: { $0.name == key.type }) else { break }
            types.remove(at: index)
        }
        let problem = trusted.isEmpty ? "is unknown" : "differs from the connection's 'hostKey'"
        let others = shown.count > 1 ? ", and its other keys have \(shown.dropFirst().joined(separator: ", "))" : ""
        throw JobFailure(
            "UNTRUSTED",
            "The host key of \(session.server.host) \(problem). Its fingerprint is \(shown[0])\(others). If the "
                + "server's operator confirms that, save the connection with --setting hostKey=\(shown[0])",
            isFinal: true
        )
    }

    private func connect(offering algorithms: [String], _ purpose: String) throws -> (type: String, fingerprint: String)
    {
        quit()
        handle = cssh_open(
            { context in context.map { Unmanaged<SSHChannel>.fromOpaque($0).takeUnretainedValue().goesOn() } ?? false },
            Unmanaged.passUnretained(self).toOpaque()
        )
        guard handle != nil else {
            throw JobFailure.unsupported("SSH and SFTP need libssh on this runner. Run: apt-get install libssh-4")
        }
        let (host, port) = (session.server.host.filter { !"[]".contains($0) }, String(session.server.port))
        try run(purpose, seconds: Self.connectSeconds) {
            cssh_connect(handle, host, port, algorithms.joined(separator: ","))
        }
        var hash = [UInt8](repeating: 0, count: 32)
        guard let type = cssh_host_key(handle, &hash) else {
            throw session.failure("NETWORK", purpose, "the server has shown no host key")
        }
        return (String(cString: type), "SHA256:\(Base64.encode(hash).prefix { $0 != "=" })")
    }

    // MARK: Calling libssh

    private func goesOn() -> Bool {
        do { try session.check() } catch { interruption = error }
        return interruption == nil && Attempt.now < deadline
    }

    private func run(_ purpose: String, seconds: Int = RemoteSession.silenceSeconds, _ call: () -> cssh_outcome) throws
    {
        try session.check()
        deadline = Attempt.now + Int64(seconds) * 1_000
        let outcome = call()
        guard outcome != CSSH_DONE else { return }
        let reason = String(cString: cssh_error(handle))
        switch outcome {
        case CSSH_STOPPED:
            throw interruption ?? session.failure("NETWORK", purpose, "there was no response for \(seconds) seconds")
        case CSSH_NO_ALGORITHM:
            let text = "the server needs an algorithm that this runner lacks (\(reason)). Ask its operator for another"
            throw session.failure("NOT_SUPPORTED", purpose, text, isFinal: true)
        case CSSH_BAD_KEY:
            let text = "the secret 'privateKey' cannot be read. Check it, and the secret 'passphrase'"
            throw session.failure("LOGIN", purpose, text, isFinal: true)
        case CSSH_DENIED:
            let text = "the login was refused. Check the connection's user and secrets"
            throw session.failure("LOGIN", purpose, text, isFinal: true)
        case CSSH_NOT_OFFERED:
            let text = "the server offers SSH, but " + (session.server.kind == .ssh ? "no commands" : "not SFTP")
            throw session.failure("CONNECTION", purpose, text, isFinal: true)
        default: throw session.failure("NETWORK", purpose, reason)
        }
    }
}
