import Glibc
import JobKit

/// The keys of a connection, and what GnuPG's reports mean for them.
struct PGPKeyring {
    /// libgpg-error's codes for a bad passphrase and for none.
    private static let passphraseErrors = [11, 177]

    let partner: [PGPKey]
    let own: [PGPKey]
    private let connection: Connection
    private let gpg: GnuPG
    private let now = Int64(time(nil))

    static func connection(of attempt: Attempt) throws -> Connection {
        guard let connection = attempt.connection, connection.type == PGPConnection.name else {
            throw failure("The connection must have the type 'pgp'")
        }
        return connection
    }

    private static func failure(_ text: String) -> JobFailure { JobFailure("CONNECTION", text, isFinal: true) }

    init(_ connection: Connection, _ gpg: GnuPG) throws {
        func keys(_ name: String, _ text: String?) throws -> [PGPKey] {
            guard let text else { return [] }
            let keys = try gpg.keys(in: text)
            guard !keys.isEmpty else { throw Self.failure("GnuPG cannot read '\(name)'. Export it again, whole") }
            return keys
        }
        partner = try keys("publicKey", connection.settings["publicKey"])
        own = try keys("privateKey", connection.secrets["privateKey"]).filter(\.isPrivate)
        (self.connection, self.gpg) = (connection, gpg)
    }

    /// Loads the partner's keys, and returns the options that encrypt for each. None is left out for having expired,
    /// since its owner could not read the file.
    func recipients() throws -> [String] {
        let keys = partner.filter { $0.end(of: .encrypt) != nil }
        guard !keys.isEmpty else {
            throw Self.failure("The connection has no 'publicKey' that can encrypt. Set it to your partner's key")
        }
        if let old = keys.first(where: { $0.end(of: .encrypt) ?? 0 <= now }) {
            throw Self.failure("The key \(old.fingerprint) \(old.fate(at: now)). Replace it in 'publicKey'")
        }
        try loadPartner()
        return keys.flatMap { ["--recipient", $0.fingerprint] }
    }

    func loadPartner() throws {
        guard let text = connection.settings["publicKey"] else {
            throw Self.failure("The connection has no 'publicKey' to verify with. Set it to your partner's key")
        }
        try gpg.add(text)
    }

    /// Loads the own keys, and returns the options that unlock them.
    func loadOwn() throws -> [String] {
        guard let text = connection.secrets["privateKey"] else {
            throw Self.failure("The connection has no secret 'privateKey'. Set it to your own key")
        }
        try gpg.add(text)
        return [
            "--passphrase-file", try gpg.file("passphrase", ((connection.secrets["passphrase"] ?? "") + "\n").utf8),
        ]
    }

    /// Loads the own keys, and chooses the first that can sign.
    func signer() throws -> (fingerprint: String, options: [String]) {
        let unlocking = try loadOwn()
        guard let key = own.first(where: { $0.end(of: .sign) ?? 0 > now }) else {
            let old = own.first { $0.end(of: .sign) != nil }
            let problem = old.map { "The key \($0.fingerprint) \($0.fate(at: now))" } ?? "The key cannot sign"
            throw Self.failure("\(problem). Replace it in 'privateKey'")
        }
        return (key.fingerprint, unlocking + ["--local-user", key.fingerprint])
    }

    func tryPassphrase() throws {
        let (nothing, output) = (try ScratchFile(), try ScratchFile())
        var report: GnuPG.Report
        if let key = own.first(where: { $0.end(of: .encrypt) ?? 0 > now }) {
            let unlocking = try loadOwn()
            report = try gpg.run(
                ["--recipient", key.fingerprint, "--encrypt"],
                input: nothing.source(),
                output: output
            )
            if report.isSuccess { report = try gpg.run(unlocking + ["--decrypt"], input: output.source()) }
        } else {
            report = try gpg.run(signer().options + ["--sign"], input: nothing.source(), output: output)
        }
        try checkIsDone(report)
    }

    /// For work on a file whose content does not matter.
    func checkIsDone(_ report: GnuPG.Report) throws {
        try checkPassphrase(report)
        guard report.isSuccess else { throw Self.failure("GnuPG cannot use the connection's keys: \(report.reason)") }
    }

    func checkPassphrase(_ report: GnuPG.Report) throws {
        let codes = (report.lines("ERROR") + report.lines("FAILURE")).compactMap { $0.last.flatMap { Int($0) } }
        guard !report.isSuccess, codes.contains(where: { Self.passphraseErrors.contains($0 & 0xFFFF) }) else { return }
        throw Self.failure("The secret 'passphrase' is missing or does not open 'privateKey'. Set it")
    }

    /// The partner's key that has signed. GnuPG's exit code is 0 also for no signature, for one by the own key, and
    /// for one by a key that has expired or is revoked.
    ///
    /// - Parameter remedy: for a file without a signature.
    func signer(in report: GnuPG.Report, of path: String, remedy: String) throws -> String {
        func untrusted(_ text: String) -> JobFailure {
            JobFailure("UNTRUSTED", "\(quoted(path)) \(text)", isFinal: true)
        }
        func keyID(_ keyword: Substring) -> Substring? { report.lines(keyword).first?.dropFirst().first }
        if report.has("BADSIG") { throw untrusted("does not fit its signature, so it was changed. Ask for it again") }
        if let key = keyID("NO_PUBKEY") {
            throw untrusted("is signed by the unknown key \(key). If your partner confirms it, add it to 'publicKey'")
        }
        if let key = keyID("EXPKEYSIG") ?? keyID("REVKEYSIG") {
            throw untrusted("is signed by the key \(key), which has expired or is revoked. Renew 'publicKey'")
        }
        if report.has("ERRSIG", "EXPSIG") { throw untrusted("has a signature that is not valid: \(report.reason)") }
        let signers = report.lines("VALIDSIG").compactMap(\.last).map { String($0) }
        if let signer = signers.first(where: partner.map(\.fingerprint).contains) { return signer }
        throw untrusted(signers.isEmpty ? "is not signed. \(remedy)" : "is signed by your own key, not by 'publicKey'")
    }
}
