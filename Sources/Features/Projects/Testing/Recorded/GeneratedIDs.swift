import JSON

/// Finds the UUIDs that an instance has made itself. Its replay makes others, so a test cannot name them.
struct GeneratedIDs {
    /// The log entry in which each was first written to a variable.
    private var origins: [[UInt8]: [Substring]] = [:]
    private var received: Set<[UInt8]> = []

    mutating func note(written value: JSONValue, in entry: [Substring]) {
        for id in Self.ids(in: value) where origins[id] == nil { origins[id] = entry }
    }

    /// One that was written in an earlier entry is only being sent back.
    mutating func note(received value: JSONValue, in entry: [Substring]) {
        for id in Self.ids(in: value) where origins[id] ?? entry == entry { received.insert(id) }
    }

    mutating func note(started value: JSONValue) { received.formUnion(Self.ids(in: value)) }

    func occur(in value: JSONValue) -> Bool {
        Self.ids(in: value).contains { origins[$0] != nil && !received.contains($0) }
    }

    private static func ids(in value: JSONValue) -> [[UInt8]] {
        let text = value.serialized()
        let shape = Array("00000000-0000-0000-0000-000000000000".utf8)
        let masked: [UInt8] = text.map { (48...57).contains($0) || (97...102).contains($0) ? 48 : $0 }
        return stride(from: 0, through: text.count - shape.count, by: 1)
            .filter { masked[$0...].starts(with: shape) }
            .map { Array(text[$0..<$0 + shape.count]) }
    }
}
