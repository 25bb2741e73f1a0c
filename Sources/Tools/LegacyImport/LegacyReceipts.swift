import Basics
import ProcessEngine
import Records
import SQLite

/// Turns the responses that format 1 kept under idempotency keys into receipts, so that a request which is repeated
/// across the upgrade is not executed twice.
struct LegacyReceipts {
    private var logged: [AnsweredRequest] = []
    private var forgottenThrough = GroupTime.min

    mutating func readAnswered(_ reader: inout ByteReader) throws {
        let (id, _, receipt) = (try reader.string(), try reader.int64(), try Self.receipt(&reader))
        if let request = Self.request(id, receipt, at: try reader.groupTime()) { logged.append(request) }
    }

    mutating func readForgotten(_ reader: inout ByteReader) throws {
        let (isClients, time) = (try reader.byte() == 0, try reader.groupTime())
        if isClients { forgottenThrough = max(forgottenThrough, time) }
    }

    /// Lists those of the saved state and then those of the log, oldest first.
    func forEach(saved: LegacyDatabase, _ body: (AnsweredRequest) throws -> Void) throws {
        let kept = "answeredAt > \(forgottenThrough)"
        try saved.forEach("SELECT id, answer, answeredAt FROM answered_request WHERE \(kept) ORDER BY position") {
            row in
            var reader = ByteReader(row.blob(1))
            try Self.request(row.text(0), try Self.receipt(&reader), at: GroupTime(row.int64(2))).map(body)
        }
        for request in logged where request.answeredAt > forgottenThrough { try body(request) }
    }

    private static func request(_ id: String, _ receipt: Receipt?, at time: GroupTime) -> AnsweredRequest? {
        // Ids that begin with byte 1 were made by a node, and ended with its process.
        guard let receipt, id.utf8.first != 1 else { return nil }
        return AnsweredRequest(id: .client(id), commandHash: CommandHash.unknown, receipt: receipt, answeredAt: time)
    }

    /// Reads a response. Nil for a rejection, and for activated jobs, which are handed out again after their timeout.
    static func receipt(_ reader: inout ByteReader) throws -> Receipt? {
        switch try reader.byte() {
        case 0: return .done
        case 1:
            let (key, _) = (try reader.key(), try reader.string())
            let definitions = try reader.list { reader in
                let key = try reader.key()
                try skip("siss", &reader)
                return key
            }
            return .deployment(key, definitions: definitions, transfer: nil)
        case 2:
            let receipt = Receipt.instance(try reader.key(), definition: try reader.key())
            try skip("sisl?s?v", &reader)
            return receipt
        case 3:
            _ = try reader.list { try skip("isiiisisissiivsli?s?s", &$0) }
            return nil
        case 4:
            let (key, _) = (try reader.key(), try reader.string())
            return .made(key)
        case 5:
            let (key, _) = (try reader.key(), try reader.string())
            return .correlation(message: key, processInstance: try reader.key())
        case 6:
            _ = (try reader.byte(), try reader.string())
            return nil
        case let other: throw DecodingFailure("Unknown kind of response: \(other)")
        }
    }

    /// Skips fields: `i` is an integer, `s` a string or bytes, `l` a list of strings, `v` variables, and `?` makes the
    /// next one optional.
    private static func skip(_ shape: String, _ reader: inout ByteReader) throws {
        var isPresent = true
        for field in shape {
            guard isPresent else {
                isPresent = true
                continue
            }
            switch field {
            case "?": isPresent = try reader.bool()
            case "i": _ = try reader.int64()
            case "s": _ = try reader.byteArray()
            case "l": _ = try reader.strings()
            default: _ = try reader.variables()
            }
        }
    }
}
