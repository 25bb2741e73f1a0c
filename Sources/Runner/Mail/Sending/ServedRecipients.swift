import Basics
import JSON

/// Those who got a mail in earlier attempts. A checkpoint is too small for the addresses, so it has their hashes.
struct ServedRecipients: Sendable {
    private static let checkpointBytes = 4_000

    private let width: Int
    private let hashes: Set<[UInt8]>

    init(_ checkpoint: JSONValue?) {
        let width = max(1, Int(checkpoint?.objectValue?["width"]?.int64Value ?? 1))
        let text = Array((checkpoint?.objectValue?["served"]?.stringValue ?? "").utf8)
        self.width = width
        hashes = Set(stride(from: 0, to: text.count, by: width).map { Array(text[$0...].prefix(width)) })
    }

    func contains(_ address: String) -> Bool { hashes.contains(Array(Self.hash(address).utf8.prefix(width))) }

    static func checkpoint(of addresses: [String]) -> JSONValue {
        let width = min(16, checkpointBytes / max(1, addresses.count))
        let served = addresses.map { String(hash($0).prefix(width)) }.joined()
        return JSONValue(members: ["width": .int(Int64(width)), "served": .string(served)])
    }

    private static func hash(_ address: String) -> String { Base64.encode(Digest.of(Array(address.utf8))) }
}
