import JSON

/// Lists of strings as JSON arrays: searches show them as they are stored.
enum StringList {
    static func encode(_ list: [String]) -> String {
        list.isEmpty ? "[]" : String(decoding: bytes(of: list), as: UTF8.self)
    }

    /// Reads what `encode` writes, and nothing else.
    ///
    /// - Throws: `StateStoreError` for any other text.
    static func decode(_ bytes: [UInt8]) throws -> [String] {
        if bytes.elementsEqual("[]".utf8) { return [] }
        var (list, position) = ([String](), 0)
        while position < bytes.count, bytes[position] == UInt8(ascii: list.isEmpty ? "[" : ",") {
            position += 1
            guard let text = JSONParser.string(in: bytes, at: &position) else { throw failure(at: position) }
            list.append(text)
        }
        // Only with escapes does JSON have several spellings of a string.
        guard !list.isEmpty, position == bytes.count - 1, bytes[position] == UInt8(ascii: "]"),
            !bytes.contains(UInt8(ascii: "\\")) || Self.bytes(of: list) == bytes
        else { throw failure(at: position) }
        return list
    }

    private static func bytes(of list: [String]) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(list.reduce(1) { $0 + $1.utf8.count + 3 })
        var writer = JSONWriter(appendingTo: consume bytes, shortEscapes: .never)
        writer.beginArray()
        for text in list { writer.string(text) }
        writer.endArray()
        return writer.bytes
    }

    private static func failure(at position: Int) -> StateStoreError {
        StateStoreError(.invalidRow, "A stored list of strings is malformed at byte \(position)")
    }
}
