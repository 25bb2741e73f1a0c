import CommandLineClient
import CommandParsing
import JSON

struct RotateSecretsKeyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rotate-secrets-key",
        abstract: "Encrypt all stored credentials with a new secrets key, without a restart.",
        discussion: """
            This covers secrets, connections, the secrets of webhooks, and settings. A cluster from "cluster setup" \
            generates the key. Otherwise, first put a new key on the first line of every node's --secrets-key-file. \
            The old keys stay in that file and in the recovery kit, because older backups need them. All members must \
            be running. Repeat the command if it was interrupted.

            Example:
              thalweg cluster rotate-secrets-key
            """
    )

    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.perform { session in
            var request = APIRequest.own("secrets-key-rotation", about: "the cluster")
            request.timeout = .seconds(1_800)
            let answer = try await session.withProgress({ "encrypting with the new key" }) { [request] in
                try await session.connection.send(request)
            }
            let result = answer.read(as: RotatedSecretsKey.self)
            try session.show(answer) {
                [
                    "All nodes use the secrets key \(result.keyID). Values that were re-encrypted: "
                        + "\(result.reencrypted).",
                    result.isGenerated
                        ? "Backups need it from now on, so write a new kit with: thalweg cluster recovery-kit FILE"
                        : "Backups need it from now on, so keep a copy of the key file.",
                ].map { TerminalText.sanitized($0) }
            }
            guard !result.unreadable.isEmpty else { return }
            throw ClientFailure.refused(
                "no key in the key file decrypts \(result.unreadable.joined(separator: ", ")); set them again"
            )
        }
    }
}
