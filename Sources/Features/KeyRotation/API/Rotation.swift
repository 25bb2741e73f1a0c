import Authentication
import Basics
import Gateway
import HTTPAPI
import KeyRotation
import Node
import SettingsFeature
import SetupFeature
import StateMachine
import System

/// One rotation of the secrets key. No node encrypts with the new key before all can decrypt with it, and none forgets
/// an old key, so it can be interrupted at any point.
struct Rotation {
    /// A recovery kit confirms at most 256 keys of all kinds.
    private static let keyLimit = 200

    static let route = Route(
        .POST,
        "/thalweg/v1/cluster/secrets-key-rotation",
        "Switch all nodes to a new secrets key, and encrypt all stored credentials with it",
        needs: .administrator,
        takes: [:],
        gives: RotatedSecretsKey.shape,
        note: "409 unless every member responds. `unreadable` names values whose key no node has"
    ) { call in
        _ = try call.object(isRequired: false)
        guard let holder = call.services[SecretsKeyHolder.self] else {
            throw Problem.secretsKey("This node has no key for secrets")
        }
        do {
            var rotation = Rotation(call: call, holder: holder)
            return try await rotation.run()
        } catch let failure as SetupFailure {
            throw Problem(status: 409, title: "INVALID_STATE", detail: failure.description)
        }
    }

    let call: Call
    let holder: SecretsKeyHolder
    var count: Int64 = 0
    var unreadable: [String] = []

    private mutating func run() async throws -> Response {
        let before = holder.box.keyID
        let keyID = try await distributeKey()
        _ = try await holder.takeEverywhere(KeyStep(keyID: keyID))
        call.note?.set(description: "secrets key \(keyID)")
        try await reseal()
        let settings = try await call.resealSettings()
        count += Int64(settings.count)
        unreadable += settings.unreadable.map { "setting '\($0)'" }
        guard try await holder.takeEverywhere(KeyStep()).values.allSatisfy({ $0 == keyID }) else {
            throw SetupFailure("Another rotation has run at the same time. Repeat the command")
        }
        guard keyID != before || count > 0 else {
            throw SetupFailure(
                "There is no new key. Put one on the first line of every node's --secrets-key-file, keep the old ones "
                    + "below it, and repeat the command"
            )
        }
        holder.node.logger.notice("rotated the secrets key", metadata: ["key": "\(keyID)", "values": "\(count)"])
        var result = RotatedSecretsKey()
        (result.keyID, result.isGenerated) = (keyID, holder.isManaged)
        (result.reencrypted, result.unreadable) = (count, unreadable)
        return .message(result)
    }

    /// - Returns: the id of the new key, with which every member can now decrypt.
    private func distributeKey() async throws -> String {
        // Also for a generated key: a member that is away is found before any file has changed.
        var firstKeys = try await holder.takeEverywhere(KeyStep())
        var keyID = firstKeys[holder.node.node] ?? ""
        if holder.isManaged {
            let lines = try await holder.lines()
            guard lines.count < Self.keyLimit else {
                throw SetupFailure("The key file has \(Self.keyLimit) keys. Remove the oldest on every node")
            }
            let key = SecretHash.randomText(bytes: 32)
            keyID = SecretsKeyHolder.id(of: key)
            // With the old ones, which an interrupted rotation may not have brought to all.
            firstKeys = try await holder.takeEverywhere(KeyStep(added: lines + [key]))
        } else if let other = firstKeys.filter({ $0.value != keyID }).keys.min() {
            throw SetupFailure(
                "The key files of nodes \(holder.node.node) and \(other) begin with different keys. Give all nodes "
                    + "the same file, then repeat the command"
            )
        }
        guard holder.node.members.allSatisfy({ firstKeys[$0] != nil }) else {
            throw SetupFailure("A node has joined meanwhile. Repeat the command")
        }
        return keyID
    }

    private mutating func reseal() async throws {
        var count: Int64 = 0
        var unreadable: [String] = []
        try await call.forEachSealedValue { [call, holder] value in
            guard let sealed = holder.box.resealed(value.sealed, context: value.context) else {
                return unreadable.append(value.title)
            }
            guard sealed != value.sealed else { return }
            _ = try await call.submitForRotation(ReplaceSealedValue(value, by: sealed))
            count += 1
        }
        self.count += count
        self.unreadable += unreadable
    }
}
