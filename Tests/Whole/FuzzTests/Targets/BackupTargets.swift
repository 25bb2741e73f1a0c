import BackupCore
import Basics
import RaftCore
import ReplicaCore
import StateMachine

/// The files of a backup, and what nodes ask each other for one.
extension FuzzTarget {
    static let backupTargets: [FuzzTarget] = [
        sealedTarget("backup-manifest", "the manifest of a backup", BackupManifest(), BackupManifest.init(decoding:)) {
            $0.encoded()
        },
        sealedTarget("log-chunk", "a file of the archived log", chunk, LogChunk.init(decoding:)) { $0.encoded() },
        sealedTarget(
            "excerpt-request",
            "a request for log entries",
            ExcerptRequest(reader: 7),
            ExcerptRequest.init(decoding:)
        ) {
            $0.encoded()
        },
        sealedTarget("excerpt", "log entries for a backup", excerpt, ReplicaExcerpt.init(decoding:)) { $0.encoded() },
        FuzzTarget(
            name: "node-labels",
            what: "a node's site and election priority",
            bytesLimit: 64,
            seeds: { [Array("50 north".utf8), Array("0".utf8)] },
            run: { input in
                guard let labels = NodeLabels(text: String(decoding: input, as: UTF8.self)) else { return nil }
                return NodeLabels(text: labels.text) == labels ? nil : "other labels after writing and reading them"
            }
        ),
    ]

    private static let logRun = LogRun(
        group: 1,
        after: 4,
        entries: [LogEntry(term: Term(2), index: 5, payload: [1, 2])]
    )
    private static let chunk = LogChunk(backup: 7, number: 1, time: 9, runs: [logRun])
    private static let excerpt = ReplicaExcerpt(run: logRun, saved: DigestSample(index: 3, digest: StateDigest()))

    /// The right checksum is put behind each input, or hardly any would get past it.
    private static func sealedTarget<Value: Equatable & Sendable>(
        _ name: String,
        _ what: String,
        _ seed: Value,
        _ decode: @escaping @Sendable ([UInt8]) throws -> Value,
        _ encode: @escaping @Sendable (Value) -> [UInt8]
    ) -> FuzzTarget {
        FuzzTarget(
            name: name,
            what: what,
            bytesLimit: 1_024,
            seeds: { [Array(encode(seed).dropLast(4))] },
            run: { input in
                guard let value = try? decode(BackupEnvelope.sealed(input)) else { return nil }
                return (try? decode(encode(value))) == value ? nil : "another value after writing and reading it again"
            }
        )
    }
}
