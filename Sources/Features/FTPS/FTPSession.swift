import HTTPAPI
import Networking
import Shares

/// One control connection: its login, its settings and the commands that concern no file.
final class FTPSession {
    private static let loginAttempts = 3
    private static let features = ["AUTH TLS", "EPSV", "MDTM", "PBSZ", "PROT", "REST STREAM", "SIZE", "TVFS", "UTF8"]
    private static let verbs = """
        ABOR ALLO APPE AUTH CDUP CWD DELE EPSV FEAT HELP LIST MDTM MKD MLSD MLST MODE NLST NOOP OPTS PASS PASV PBSZ \
        PROT PWD QUIT REST RETR RMD RNFR RNTO SIZE STAT STOR STOU STRU SYST TYPE USER
        """

    let control: Link
    let settings: FTPSSettings
    let uploads: RecentUploads
    var folder = SharePath.root
    var facts = Listing.Fact.allCases
    /// The path from RNFR, for the next command only.
    var renaming: SharePath?
    /// The offset from REST, for the next transfer only.
    var offset: Int64 = 0
    var passive: PassivePort? { didSet { oldValue?.close() } }
    private(set) var protectsData = false
    private let backend: Backend
    private var isSecure = false
    private var user: String?
    private var failedLogins = 0
    private var login: ShareSession?

    init(_ control: Link, _ settings: FTPSSettings, _ backend: Backend, _ uploads: RecentUploads) {
        (self.control, self.settings, self.backend, self.uploads) = (control, settings, backend, uploads)
    }

    /// Returns when the connection is to be closed.
    func run() async {
        defer {
            passive = nil
            uploads.forget(self)
        }
        let loginDeadline = ContinuousClock.now + settings.connectTimeout
        do {
            try await send(Reply(220, "Thalweg is ready. Start with AUTH TLS"))
            while let line = try await control.receive(
                until: login == nil ? loginDeadline : .now + settings.idleTimeout
            ).first {
                guard let reply = try await reply(to: FTPCommand(line)) else { continue }
                try await send(reply)
                if reply.code == 221 || reply.code == 421 { return }
            }
        } catch {
            let text: String? =
                switch error as? Link.Failure {
                case .timedOut: login == nil ? "The login took too long" : "The connection was idle for too long"
                case .lineTooLong: "A command may have at most \(Link.lineBytes) bytes"
                case .shutdown: "The server is shutting down"
                case .broken, .aborted, nil: nil
                }
            if let text { try? await control.send(Reply(421, text).bytes, within: .seconds(1)) }
        }
    }

    func send(_ reply: Reply) async throws { try await control.send(reply.bytes, within: settings.connectTimeout) }

    /// Runs one operation on the files, as the user who has logged in.
    func perform<Value>(_ verb: String, _ effect: ShareSession.Effect, _ operation: (Share) async throws -> Value)
        async throws -> Value
    {
        guard let login else { throw Reply(530, "Log in with USER and PASS first") }
        try checkRate()
        return try await login.perform(verb, effect, operation)
    }

    /// A login counts as one request, and so does each operation on the files.
    private func checkRate() throws(ShareError) {
        do { try ProtocolClient(of: backend, address: control.remoteAddress).checkRate() } catch {
            throw ShareError(error)
        }
    }

    /// Nil if the reply has been sent.
    private func reply(to command: FTPCommand) async throws -> Reply? {
        defer { if command.verb != "RNFR" { renaming = nil } }
        do {
            switch command.verb {
            case "AUTH": return await startTLS(command.argument)
            case "USER", "PASS": return try await logIn(command)
            default:
                if let reply = setting(command) { return reply }
                guard login != nil else { return Reply(530, "Log in with USER and PASS first") }
                return try await fileReply(to: command)
            }
        } catch let reply as Reply {
            return reply
        } catch let error as ShareError {
            return Reply(error)
        }
    }

    private func startTLS(_ mechanism: String) async -> Reply? {
        guard !isSecure else { return Reply(503, "The connection has TLS already") }
        guard ["TLS", "TLS-C", "SSL"].contains(mechanism.uppercased()) else { return Reply(504, "Use AUTH TLS") }
        isSecure = await control.startTLS(settings.tls.context, after: Reply(234, "Start the TLS handshake").bytes)
        return isSecure ? nil : Reply(421, "Commands must not follow AUTH TLS in clear text")
    }

    private func logIn(_ command: FTPCommand) async throws -> Reply {
        guard isSecure else { return Reply(530, "TLS is required. Set the client to FTP with explicit TLS") }
        guard login == nil else { return Reply(503, "You are logged in already") }
        guard command.verb == "PASS" else {
            user = command.argument
            return Reply(331, "Send the password or an API token")
        }
        guard let name = exchange(&user, with: nil) else { return Reply(503, "Send USER first") }
        do {
            try checkRate()
            let session = try await ShareSession.logIn(
                ProtocolClient(of: backend, address: control.remoteAddress, at: control.localAddress),
                protocolName: "FTPS",
                user: name,
                password: command.argument
            )
            folder = try await session.perform("LOGIN", .reads) { $0.home }
            login = session
            return Reply(230, "Logged in")
        } catch {
            let failure = ShareError(error)
            failedLogins += 1
            let mayRepeat = [.unauthorized, .forbidden].contains(failure.kind) && failedLogins < Self.loginAttempts
            return Reply(mayRepeat ? 530 : 421, failure.description)
        }
    }

    /// The commands that need no login; nil for any other.
    private func setting(_ command: FTPCommand) -> Reply? {
        let argument = command.argument.uppercased()
        switch command.verb {
        case "QUIT": return Reply(221, "Goodbye")
        case "NOOP", "CLNT": return Reply(200, "OK")
        case "SYST": return Reply(215, "UNIX Type: L8")
        case "HELP": return Reply(214, "These commands are supported", details: [Self.verbs])
        case "FEAT":
            let list = Listing.Fact.allCases.map { $0.rawValue + (facts.contains($0) ? "*;" : ";") }.joined()
            return Reply(211, "Features", details: Self.features + ["MLST \(list)"])
        case "OPTS" where argument == "MLST" || argument.hasPrefix("MLST "):
            let wanted = argument.dropFirst(5).lowercased().split(separator: ";").map(String.init)
            facts = Listing.Fact.allCases.filter { wanted.contains($0.rawValue) }
            return Reply(200, "MLST OPTS " + facts.map { $0.rawValue + ";" }.joined())
        case "OPTS": return argument.hasPrefix("UTF") ? Reply(200, "Names are UTF-8") : Reply(501, "Unknown option")
        case "PBSZ", "PROT":
            guard isSecure else { return Reply(503, "Send AUTH TLS first") }
            guard command.verb == "PROT" else { return Reply(200, "PBSZ=0") }
            protectsData = argument == "P"
            return protectsData ? Reply(200, "Data is protected") : Reply(534, "Data must be protected. Use PROT P")
        case "CCC": return Reply(534, "The control connection must stay protected")
        case "TYPE":
            let isKnown = ["A", "A N", "I", "L 8", "L8"].contains(argument)
            return isKnown ? Reply(200, "Files are transferred unchanged") : Reply(504, "Use TYPE I")
        case "MODE": return argument == "S" ? Reply(200, "OK") : Reply(504, "Use MODE S")
        case "STRU": return argument == "F" ? Reply(200, "OK") : Reply(504, "Use STRU F")
        case "ALLO", "ACCT": return Reply(202, "That is not needed")
        case "PORT", "EPRT": return Reply(502, "Active mode is not supported. Set the client to passive mode")
        default: return nil
        }
    }
}
