import Basics
import JSON
import JobKit
import JobSchema

/// The actions `encrypt`, `decrypt`, `sign` and `verify` of the job `file`.
struct PGPJob {
    static let actions = ["encrypt", "decrypt", "sign", "verify"]
    static let arguments = [
        JobArgument("connection", .connection, "A connection of the type `pgp`.").required
            .only(for: "encrypt", "decrypt", "sign", "verify"),
        JobArgument("sign", .boolean, "Unless given, whether the connection has a `privateKey`.").only(for: "encrypt"),
        JobArgument("verify", .boolean, "Unless given, whether the connection has a `publicKey`.").only(for: "decrypt"),
        JobArgument("armor", .boolean, "Whether to write ASCII. Unless given, whether `to` ends in `.asc`.")
            .only(for: "encrypt", "sign"),
        JobArgument(
            "style",
            .words(["detached", "inline", "clear"]),
            "Whether `to` gets only the signature, a signed message, or a readable text with its signature.",
            default: .string("detached")
        ).only(for: "sign"),
        JobArgument("signature", .text, "The file with the detached signature.").written(as: .path).oneOf("proof")
            .only(for: "verify"),
        JobArgument("to", .text, "Where the signed content goes.").written(as: .path).oneOf("proof").only(
            for: "verify"
        ),
    ]

    private static let signatureBytes = 1 << 20

    private let job: FileJob
    private let gpg: GnuPG
    private let ring: PGPKeyring
    private let source: FileSource
    /// GnuPG writes all content before it finds that a message is damaged, so that must not be beside the target.
    private let output: ScratchFile

    private var with: JobArguments { job.with }

    static func run(_ job: FileJob, action: String) throws -> JSONValue {
        let (connection, source) = (try PGPKeyring.connection(of: job.attempt), try job.source())
        let signs = action == "encrypt" && job.with["sign"]?.boolValue ?? (connection.secrets["privateKey"] != nil)
        let usesSecrets = signs || action == "sign" || action == "decrypt"
        return try GnuPG.with(usesSecrets: usesSecrets, check: job.attempt.check) { gpg in
            let ring = try PGPKeyring(connection, gpg)
            let work = PGPJob(job: job, gpg: gpg, ring: ring, source: source, output: try ScratchFile())
            switch action {
            case "encrypt": return try work.encrypt(signs: signs)
            case "decrypt": return try work.decrypt()
            case "sign": return try work.sign()
            default: return try work.verify()
            }
        }
    }

    private func encrypt(signs: Bool) throws -> JSONValue {
        let (recipients, signer) = (try ring.recipients(), try signs ? ring.signer() : nil)
        let signing = signer.map { $0.options + ["--sign"] } ?? []
        return try write(recipients + signing + ["--encrypt"], signer: signer?.fingerprint)
    }

    private func sign() throws -> JSONValue {
        let signer = try ring.signer()
        let command = ["inline": "--sign", "clear": "--clear-sign"][try with.word("style")] ?? "--detach-sign"
        return try write(signer.options + [command], signer: signer.fingerprint)
    }

    private func write(_ arguments: [String], signer: String?) throws -> JSONValue {
        let isArmored = try with["armor"]?.boolValue ?? with.required("to").lowercased().hasSuffix(".asc")
        let options = ["--set-filename", source.name] + (isArmored ? ["--armor"] : [])
        try ring.checkIsDone(gpg.run(options + arguments, input: source, output: output))
        return try publish(output.source(), signer: signer)
    }

    private func decrypt() throws -> JSONValue {
        let verifies = with["verify"]?.boolValue ?? !ring.partner.isEmpty
        if verifies { try ring.loadPartner() }
        let report = try unpack(ring.loadOwn() + (verifies ? [] : ["--skip-verify"]))
        try ring.checkPassphrase(report)
        if report.has("NO_SECKEY"), !report.has("DECRYPTION_KEY") {
            let keys = report.lines("NO_SECKEY").compactMap(\.last).prefix(5).joined(separator: ", ")
            throw damage("is encrypted for another key (\(keys)). Send your partner the public part of 'privateKey'")
        }
        if report.errors.contains("message was not integrity protected") {
            throw damage("has no integrity protection. Ask your partner to turn on MDC in their program")
        }
        // Exactly one content, inside the encryption.
        let expected: [Substring] = ["BEGIN_DECRYPTION", "PLAINTEXT", "DECRYPTION_OKAY"]
        let steps: [Substring] = report.status.compactMap(\.first).filter { expected.contains($0) }
        if steps == ["PLAINTEXT"] { throw damage("is not encrypted. If it is only signed, use the action 'verify'") }
        guard steps == expected else { throw damage(report) }
        let remedy = "If your partner does not sign, set 'verify: false'"
        let signer = try verifies ? ring.signer(in: report, of: source.path, remedy: remedy) : nil
        guard report.isSuccess else { throw damage(report) }
        return try publish(output.source(), signer: signer)
    }

    private func verify() throws -> JSONValue {
        try ring.loadPartner()
        let signature = try with.text("signature").map { try job.files.source($0) }
        let report = try signature.map(verify(against:)) ?? unpack([])
        if report.has("BEGIN_DECRYPTION") {
            throw damage("is encrypted. Use the action 'decrypt', which also verifies")
        }
        if let signature, !report.has("NEWSIG") {
            throw JobFailure.badContent("\(quoted(signature.path)) is no detached signature: \(report.reason)")
        }
        let remedy = "If its signature is a file of its own, name that in 'signature'"
        let signer = try ring.signer(in: report, of: source.path, remedy: remedy)
        guard report.isSuccess, signature != nil || report.lines("PLAINTEXT").count == 1 else { throw damage(report) }
        guard with["to"] == nil else { return try publish(signature == nil ? output.source() : source, signer: signer) }
        return FileJob.result(source.object?.text ?? source.path, bytes: source.size, ["signer": .string(signer)])
    }

    private func verify(against signature: FileSource) throws -> GnuPG.Report {
        guard signature.size <= Self.signatureBytes else {
            throw JobFailure.badContent("\(quoted(signature.path)) is too large for a signature. Swap it with 'path'?")
        }
        var bytes: [UInt8] = []
        try withoutMark(signature).forEachPiece(job.attempt) { bytes += $0 }
        return try gpg.run(["--verify", gpg.file("signature", bytes), "-"], input: source)
    }

    /// Writes the content of a message to `output`. Messages are compressed, so that has a limit.
    private func unpack(_ options: [String]) throws -> GnuPG.Report {
        let limit = max(try with.requiredInteger("maxMegabytes") << 20, source.size)
        let report = try gpg.run(
            options + ["--max-output", "\(limit + 1)", "--decrypt"],
            input: try withoutMark(source),
            output: output
        )
        guard try output.source().size <= limit, report.isSuccess || !report.errors.contains("--max-output") else {
            throw JobFailure.tooLarge("\(quoted(source.path)) holds more than \(limit >> 20) MiB. Raise 'maxMegabytes'")
        }
        // A second message behind the first.
        if report.lines("ERROR").contains(where: { $0.contains("proc_pkt.plaintext") }) { throw damage(report) }
        return report
    }

    /// Programs on Windows write a byte order mark before the armor, which GnuPG then does not find.
    private func withoutMark(_ message: FileSource) throws -> FileSource {
        let mark = TextDecoder.byteOrderMark
        guard try message.piece(at: 0, job.attempt).starts(with: mark + Array("-----".utf8)) else { return message }
        let copy = try ScratchFile()
        var skipped = mark.count
        try message.forEachPiece(job.attempt) {
            try copy.write(Array($0.dropFirst(skipped)))
            skipped = 0
        }
        return try copy.source()
    }

    private func damage(_ text: String) -> JobFailure { .badContent("\(quoted(source.path)) \(text)") }

    private func damage(_ report: GnuPG.Report) -> JobFailure {
        damage("is damaged, or is not one OpenPGP message (\(report.reason)). Ask for it again")
    }

    private func publish(_ content: FileSource, signer: String?) throws -> JSONValue {
        let draft = try job.files.target(with.required("to"))
        try content.forEachPiece(job.attempt) { try draft.write($0) }
        return try job.commit(draft, ["signer": signer.map { .string($0) } ?? .null])
    }
}
