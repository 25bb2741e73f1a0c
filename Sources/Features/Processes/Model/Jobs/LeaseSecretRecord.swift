import Basics
package import Records

/// The secret with which a group signs lease tokens. It is one row, so that an activation stores nothing for its token.
package struct LeaseSecretRecord: Record, Hashable {
    package static let table = Table(number: 264, name: "lease_secret", key: ["id"], since: 3)
    package static let blank = Self()

    package var id = Key(1)
    var secret: [UInt8] = []
    /// Jobs up to this key counter are older than the secret. Their tokens are unsigned, so open leases stay valid.
    var lastUnsignedCounter: Int64 = 0
    /// Instances up to this key counter are older than feature level 6. Their idempotency keys have no suffix.
    var lastPlainKeyCounter: Int64?

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("id", &id)
        try visitor.blob("secret", &secret)
        try visitor.field("lastUnsignedCounter", &lastUnsignedCounter)
        try visitor.field("lastPlainKeyCounter", &lastPlainKeyCounter, since: 6)
    }

    static let migration = Migration(level: 3, "create the secret that signs lease tokens") { transaction in
        let seed = try transaction.runtime(Engine.self).environment.leaseSeed
        guard !seed.isEmpty, transaction.group != EngineGroups.cluster,
            try transaction.state.rows(LeaseSecretRecord.self).get(blank.id) == nil
        else { return }
        let secret = Digest.signature(of: Array("\(transaction.group)".utf8), key: seed)
        let row = LeaseSecretRecord(secret: secret, lastUnsignedCounter: transaction.keyCounter)
        try transaction.emit(LeaseSecretCreated(row))
    }

    static let keyMigration = Migration(level: 6, "give new instances' idempotency keys a suffix") { transaction in
        guard var row = try transaction.state.rows(LeaseSecretRecord.self).get(blank.id), row.lastPlainKeyCounter == nil
        else { return }
        row.lastPlainKeyCounter = transaction.keyCounter
        try transaction.emit(LeaseSecretChanged(row))
    }
}

struct LeaseSecretCreated: InsertsRow {
    static let number: UInt64 = 878
    var row: LeaseSecretRecord
    init(_ row: LeaseSecretRecord) { self.row = row }
}

struct LeaseSecretChanged: ReplacesRow {
    static let number: UInt64 = 940
    static let since: FeatureLevel = 6
    var row: LeaseSecretRecord
    init(_ row: LeaseSecretRecord) { self.row = row }
}

extension RecordStore {
    /// What sets the idempotency keys of an instance apart; nil for one that started before feature level 6. The secret
    /// differs between installations, and the start between a copy or a restored cluster and its original.
    func keySuffix(of instance: ProcessInstanceRecord) throws -> String? {
        guard let row = try rows(LeaseSecretRecord.self).get(LeaseSecretRecord.blank.id),
            instance.key.counter > row.lastPlainKeyCounter ?? .max
        else { return nil }
        let text = "idempotency \(instance.key) \(instance.startedAt.rawValue)"
        return Digest.hexadecimal(Array(Digest.signature(of: Array(text.utf8), key: row.secret).prefix(5)))
    }

    /// The key counter at which the group reached feature level 3, and got its secret.
    func lastCounterBeforeLevel3() throws -> Int64 {
        try rows(LeaseSecretRecord.self).get(LeaseSecretRecord.blank.id)?.lastUnsignedCounter ?? 0
    }

    /// `JOBKEY-SIGNATURE-ATTEMPT`. Runners read the attempt from its end.
    func leaseToken(of job: Key, attempt: Int32) throws -> String {
        let unsigned = "\(job)-\(attempt)"
        guard let row = try rows(LeaseSecretRecord.self).get(LeaseSecretRecord.blank.id),
            job.counter > row.lastUnsignedCounter
        else { return unsigned }
        let signature = Digest.signature(of: Array(unsigned.utf8), key: row.secret).prefix(16)
        return "\(job)-\(Digest.hexadecimal(Array(signature)))-\(attempt)"
    }

    /// Which activation of the job has handed out this token; nil if none has.
    package func attempt(ofLease token: String, of job: JobRecord) throws -> Int32? {
        guard let attempt = token.split(separator: "-").last.flatMap({ Int32($0) }),
            attempt >= 1, attempt <= job.activations
        else { return nil }
        let expected = try leaseToken(of: job.key, attempt: attempt)
        return Digest.areEqual(Array(token.utf8), Array(expected.utf8)) ? attempt : nil
    }
}
