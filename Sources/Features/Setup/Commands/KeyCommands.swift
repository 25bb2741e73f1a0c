import ClusterCertificates
import CommandLineClient
import CommandParsing
import JSON

struct InviteCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "invite",
        abstract: "Print a token with which machines can join.",
        discussion: """
            A machine that joins gets all data and keys, so guard the token like an administrator's password.

            Example:
              thalweg cluster invite --nodes 2
            """
    )

    @Option(help: ArgumentHelp("How many nodes it admits.", valueName: "count"))
    var nodes = 1

    @Option(help: ArgumentHelp("How long it is valid; at most 1h.", valueName: "duration"))
    var expires = "1h"

    @OptionGroup var common: CommonOptions

    private var seconds: Int64 { (DurationArgument(parsing: expires)?.milliseconds ?? 0) / 1_000 }

    func validate() throws {
        try Self.require("--nodes", nodes, in: 1...100)
        guard (1...3_600).contains(seconds) else { throw ValidationError("--expires takes a duration from 1s to 1h.") }
    }

    func run() async throws {
        try await common.perform { session in
            let body = JSONFields(InvitationRequest(nodes: nodes, expiresInSeconds: seconds))
            let answer = try await session.connection.send(.own("invitations", body, about: "the invitation"))
            let invitation = answer.read(as: IssuedInvitation.self)
            try session.show(answer) { [TerminalText.sanitized(invitation.token)] }
            guard !session.isJSON else { return }
            Console.note(
                "Nodes that it admits within \(expires): \(nodes). "
                    + "Use: thalweg cluster setup --address HOST --join TOKEN"
            )
            let key = TerminalText.sanitized(invitation.invitationKey)
            Console.note("To withdraw it: thalweg cluster invitations withdraw \(key)")
        }
    }
}

struct RecoveryKitCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recovery-kit",
        abstract: "Write the file that a restore needs beside a backup.",
        discussion: """
            The kit holds the CA, the secrets key and the backup key, unencrypted. Keep it away from the cluster and \
            from its backups. Write it again when one of them changes.

            Example:
              thalweg cluster recovery-kit /media/safe/thalweg.recovery-kit
            """
    )

    @Argument(help: "The file to write or replace.", completion: .file())
    var file: String

    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.perform { session in
            try await session.connection.saveRecoveryKit(as: nil) { try ServerConnection.write(kit: $0, to: file) }
            try session.show(JSONFields(texts: ["recoveryKit": file]).value) {
                [
                    TerminalText.sanitized(
                        "Wrote the recovery kit \(file). Keep it elsewhere than on the cluster's machines."
                    )
                ]
            }
        }
    }
}

struct ReplaceAuthorityCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "replace-ca",
        abstract: "Replace the cluster's CA and all certificates, without a restart.",
        discussion: """
            It first writes a file with the old and the new CA, which every client must trust. Nothing changes for \
            clients until you confirm that they do: at the prompt, or later with --clients-ready. All members must be \
            running. Repeat the command if it was interrupted.

            Example:
              thalweg cluster replace-ca
              thalweg cluster replace-ca --clients-ready
            """
    )

    @Flag(help: "Confirm that all clients trust the new CA, and switch to it.")
    var clientsReady = false

    @Option(help: ArgumentHelp("Where to write what clients must trust.", valueName: "file"), completion: .file())
    var out = "thalweg-ca.pem"

    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.perform { session in
            if !clientsReady {
                try await step(isLast: false, session, saying: announcement)
                let question = "When all clients have it, type 'yes' to switch now: "
                guard !session.isJSON, Console.answer(to: question) == "yes" else { return }
            }
            let done = [
                "The CA is replaced, and every node has a new certificate.",
                "If the old CA's key is in wrong hands, give clients \(out) again: it now has only the new CA.",
                "Write a new recovery kit with: thalweg cluster recovery-kit FILE",
            ]
            try await step(isLast: true, session, saying: done)
        }
    }

    private var announcement: [String] {
        [
            "The nodes know the new CA, and still use the old one. \(out) has both.",
            "First give that file to every client, worker, runner, proxy and browser, in place of its CA file.",
            "On the nodes' machines, copy it to \(SystemUnits.runnerAuthorityFile) and restart thalweg-runner.",
            "Skip both steps if the nodes serve clients with a company's certificate, whose CA stays.",
            "Then switch with: thalweg cluster replace-ca --clients-ready",
        ]
    }

    private func step(isLast: Bool, _ session: Session, saying lines: [String]) async throws {
        let body = JSONFields(AuthorityReplacementRequest(areClientsReady: isLast))
        let answer = try await session.withProgress({ "waiting for all members" }) {
            try await session.connection.send(.own("ca-replacement", body, about: "the CA"))
        }.read(as: AuthorityReplacement.self)
        do {
            try CertificateFolder.write(answer.certificates, to: out, isSecret: false)
        } catch {
            throw ClientFailure.usage("\(error). Every node has that file as ca.pem in its key folder")
        }
        var fields = JSONFields(texts: ["caFile": out])
        fields["isReplaced"] = .bool(answer.isReplaced)
        try session.show(fields.value) { lines.map(TerminalText.sanitized) }
    }
}

extension APIRequest {
    /// A POST below `/thalweg/v1/cluster`.
    static func own(_ path: String, _ body: JSONFields = JSONFields(), about subject: String) -> APIRequest {
        APIRequest(
            method: .post,
            root: ownRoot,
            path: "/cluster/\(path)",
            body: .json(body.value),
            timeout: .seconds(120),
            isForAllTenants: true,
            subject: subject
        )
    }
}

extension ServerConnection {
    /// The cluster learns of the kit only once it is saved, so a failure leaves the alarm for a stale one.
    ///
    /// - Parameter login: nil for the connection's.
    func saveRecoveryKit(as login: Credentials?, by save: (String) async throws -> Void) async throws {
        var request = APIRequest.own("recovery-kit", about: "the recovery kit")
        request.credentials = login
        let bytes = try await response(to: request).body
        let keys = try ClusterKeys(kit: bytes, from: "The response")
        try await save(String(decoding: bytes, as: UTF8.self))
        let body = JSONFields(KitConfirmation(keyIDs: keys.ids))
        var confirmation = APIRequest.own("recovery-kit/confirmation", body, about: "the recovery kit")
        confirmation.credentials = login
        try await send(confirmation)
    }

    static func write(kit text: String, to file: String) throws(ClientFailure) {
        do { try CertificateFolder.write(text, to: file, isSecret: true) } catch { throw .usage("\(error)") }
    }
}
