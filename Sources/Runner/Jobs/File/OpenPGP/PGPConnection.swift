import Glibc
package import JSON
package import JobKit
import ProcessKit

/// The OpenPGP keys for the exchange with one partner.
package enum PGPConnection: ConnectionType {
    package static let name = "pgp"
    package static let summary = """
        the setting publicKey (the partner's), the secret privateKey (yours) with its secret passphrase, or both. \
        Keys are armored.
        """

    package static func problem(settings: JSONObject, secrets: JSONObject) -> String? {
        guard settings.keys.allSatisfy({ $0 == "publicKey" }),
            secrets.keys.allSatisfy(["privateKey", "passphrase"].contains)
        else { return "The connection has only the setting 'publicKey', and the secrets 'privateKey' and 'passphrase'" }
        let (partner, own) = (settings["publicKey"]?.stringValue, secrets["privateKey"]?.stringValue)
        let header = (public: "-----BEGIN PGP PUBLIC KEY BLOCK-----", private: "-----BEGIN PGP PRIVATE KEY BLOCK-----")
        if partner?.contains(header.private) == true {
            return "'publicKey' has a private key, which everybody could read there. Give it as the secret 'privateKey'"
        }
        if partner?.contains(header.public) == false {
            return "'publicKey' must be an armored key, as from 'gpg --armor --export'"
        }
        if own?.contains(header.private) == false {
            return "'privateKey' must be an armored private key, as from 'gpg --armor --export-secret-keys'"
        }
        return partner == nil && own == nil ? "Give the setting 'publicKey', the secret 'privateKey', or both" : nil
    }

    /// The keys whose end stops a step: each of the partner's, and the own one that lasts longest, since older ones
    /// still decrypt. Blocks.
    package static func neededKeys(of connection: Connection) throws -> [(member: String, key: PGPKey)] {
        let deadline = ContinuousClock.now + .seconds(30)
        let check = { if ContinuousClock.now > deadline { throw JobFailure("FILE", "GnuPG has not answered in time") } }
        return try GnuPG.with(check: check) { gpg in
            let ring = try PGPKeyring(connection, gpg)
            let own = ring.own.max { $0.end < $1.end }
            return ring.partner.map { ("publicKey", $0) } + (own.map { [("privateKey", $0)] } ?? [])
        }
    }

    package static func test(_ context: JobContext) async throws -> (works: Bool, detail: String) {
        try await onOwnThread {
            let (connection, now) = (try PGPKeyring.connection(of: context.attempt), Int64(time(nil)))
            let keys = try neededKeys(of: connection)
            let detail = keys.map { "\($0.member) \($0.key.fingerprint) \($0.key.fate(at: now))" }.joined(
                separator: ", "
            )
            guard keys.allSatisfy({ $0.key.end > now }) else { return (false, detail) }
            guard connection.secrets["privateKey"] != nil else { return (true, detail) }
            try GnuPG.with(usesSecrets: true, check: context.attempt.check) {
                try PGPKeyring(connection, $0).tryPassphrase()
            }
            return (true, detail)
        }
    }
}
