/// The texts that a mask looks for, indexed so that one pass over the bytes finds all of them.
struct SecretForms: Sendable {
    private struct Form {
        let characters: [Unicode.Scalar]
        /// A short word or number. It does not count as part of a longer one.
        let isWord: Bool
    }

    /// How far a search looks back: the length of `\U0001F600`.
    static let contextBytes = 10

    private static let noForms = [[Form]](repeating: [], count: 128)
    private static let escapeStarts = (0...255).map { "\\%&=".utf8.contains($0) }

    private var texts: Set<[UInt8]> = []
    /// By their first byte if that is a letter or a digit. The others are at 0.
    private var forms = noForms
    /// By byte: whether a form, or an escape, can begin with it.
    private var mayStart = escapeStarts

    var isEmpty: Bool { texts.isEmpty }

    mutating func insert(_ text: String, isWord: Bool = false) {
        guard let first = text.utf8.first, texts.insert(Array(text.utf8)).inserted else { return }
        let form = Form(characters: Array(text.unicodeScalars), isWord: isWord)
        forms[first.isAlphanumeric ? Int(first) : 0].append(form)
        mayStart[Int(first)] = true
        if first == UInt8(ascii: " ") { mayStart[Int(UInt8(ascii: "+"))] = true }
        // In another encoding, such a character begins with another byte.
        if first > 127 { mayStart.replaceSubrange(128..., with: repeatElement(true, count: 128)) }
    }

    /// - Returns: the matches by their start, and the position from which on the search needs more bytes.
    func search(_ bytes: UnsafeBufferPointer<UInt8>, from start: Int, isLast: Bool) -> (found: [Range<Int>], end: Int) {
        var (found, position) = ([Range<Int>](), start)
        while position < bytes.count {
            defer { position += 1 }
            guard mayStart[Int(bytes[position])] else { continue }
            var reader = EchoReader(bytes)
            var end = position
            for form in candidates(at: position, bytes[position], &reader) {
                guard let own = reader.end(of: form.characters, at: position) else { continue }
                if form.isWord, reader.byte(at: own)?.isAlphanumeric == true || Self.followsWord(position, in: bytes) {
                    continue
                }
                end = max(end, own)
            }
            if reader.needsMore, !isLast { return (found, position) }
            if end > position { found.append(position..<end) }
        }
        return (found, bytes.count)
    }

    private func candidates(at position: Int, _ byte: UInt8, _ reader: inout EchoReader) -> [Form] {
        guard !byte.isAlphanumeric else { return forms[Int(byte)] }
        var all = forms[0]
        for (value, _) in reader.escapes(at: position) where (1..<128).contains(value) { all += forms[Int(value)] }
        return all
    }

    /// Whether a letter or digit comes before the position, other than as the end of an escape like `%20`.
    private static func followsWord(_ position: Int, in bytes: UnsafeBufferPointer<UInt8>) -> Bool {
        guard position > 0, bytes[position - 1].isAlphanumeric else { return false }
        var reader = EchoReader(bytes)
        return !(max(0, position - contextBytes)..<position).contains { start in
            reader.escapes(at: start).contains { $0.end == position }
        }
    }
}
