import Basics
import JSON

/// Tells whether a value names a person. It ignores case, and never takes a part of a word or of an address.
struct PersonMatcher: Sendable {
    struct Hit: Equatable {
        /// False for what a human has to judge, such as a short number, or a name within a sentence.
        var isCertain: Bool
        /// The items beside the person's, in a list that has the person.
        var others = 0

        static func joined(_ hits: [Hit]) -> Hit? {
            hits.map(\.others).max().map { Hit(isCertain: hits.contains(where: \.isCertain), others: $0) }
        }
    }

    private struct Needle {
        /// Texts and characters are equal however their accents are encoded.
        let text: String
        /// Its runs of ASCII letters and digits, which neither JSON nor a URL escapes.
        let anchors: [[UInt8]]
        /// An address or a long id, which occurs nowhere by chance.
        let isDistinctive: Bool
    }

    /// A longer text is a file or a log rather than a message about the person.
    private static let lineLimit = 100
    private let needles: [Needle]

    init(_ values: [String]) {
        needles = values.map { value in
            let text = value.trimmed.lowercased()
            let runs = text.split { !$0.isASCII || !$0.isLetter && !$0.isNumber }
            return Needle(
                text: text,
                anchors: runs.map { Array($0.utf8) },
                isDistinctive: text.count >= 6 && text.contains { $0 == "@" || $0.isNumber }
            )
        }
    }

    func hit(text: String) -> Hit? {
        guard mayOccur(in: text) else { return nil }
        return Self.document(in: text).flatMap(hit) ?? hit(plain: text)
            ?? Self.unescaped(text).flatMap { hit(plain: $0) }
    }

    private func hit(plain text: String) -> Hit? {
        // The inputs of decisions are JSON within a text.
        let whole = text[...].trimming(where: { $0 == "\"" || $0.isWhitespace }).lowercased()
        if needles.contains(where: { $0.text == whole }) { return Hit(isCertain: true) }
        let characters = Array(whole)
        let found = needles.filter { Self.contains(Array($0.text), in: characters) }
        guard !found.isEmpty else { return nil }
        let lines = characters.count(where: \.isNewline)
        let others = max(lines < Self.lineLimit ? 0 : lines, Self.crowd(in: text[...]))
        return Hit(isCertain: found.contains(where: \.isDistinctive), others: others)
    }

    /// How many other addresses a text has, if it is a list of them.
    private static func crowd(in text: Substring) -> Int {
        let count = text.utf8.count { $0 == UInt8(ascii: "@") } - 1
        return count > PersonSearch.crowd ? count : 0
    }

    /// JSON that is kept as a text, such as a program's output.
    private static func document(in text: String) -> JSONValue? {
        ["{", "["].contains(text.first { !$0.isWhitespace }) ? parsed(text) : nil
    }

    /// Without the escapes of URLs and of JSON, as in an error that quotes a request. Nil if it has none.
    private static func unescaped(_ text: String) -> String? {
        guard text.utf8.contains(where: { $0 == UInt8(ascii: "%") || $0 == UInt8(ascii: "\\") }) else { return nil }
        let parts = PercentEncoding.decode(text[...].utf8).split(separator: "\\", omittingEmptySubsequences: false)
        return parts.dropFirst().reduce(into: String(parts[0])) { result, part in
            let escape = part.prefix(part.first == "u" ? 5 : 1)
            result += (parsed("\"\\\(escape)\"")?.stringValue ?? " \(escape)") + part.dropFirst(escape.count)
        }
    }

    func hit(json: String) -> Hit? {
        guard mayOccur(in: json) else { return nil }
        return Self.parsed(json).map(hit) ?? hit(text: json)
    }

    func hit(_ value: JSONValue) -> Hit? {
        if let text = value.stringValue { return hit(text: text) }
        if let number = value.numberValue {
            let digits = CanonicalJSON.number(number.text)
            return needles.first { $0.text == digits }.map { Hit(isCertain: $0.isDistinctive) }
        }
        if let items = value.arrayValue {
            let hits = items.compactMap { hit($0) }
            return Hit.joined(hits).map {
                Hit(isCertain: $0.isCertain, others: max($0.others, items.count - hits.count))
            }
        }
        let members = value.objectValue?.members ?? []
        if members.contains(where: { isKey($0.key) }) { return Hit(isCertain: true, others: members.count - 1) }
        return Hit.joined(members.compactMap { hit($0.value) })
    }

    /// Only the person's items, members and lines of a value that names others too.
    func ownPart(of value: JSONValue) -> JSONValue {
        if let text = value.stringValue {
            if let inner = Self.document(in: text), hit(inner) != nil {
                return .string(String(decoding: ownPart(of: inner).serialized(), as: UTF8.self))
            }
            let lines = text.split(whereSeparator: \.isNewline).flatMap { line in
                Self.crowd(in: line) > 0 ? line.split { ",; ".contains($0) } : [line]
            }
            return .string(lines.filter { hit(text: String($0)) != nil }.joined(separator: "\n"))
        }
        if let items = value.arrayValue { return .array(items.filter { hit($0) != nil }.map(ownPart)) }
        guard let members = value.objectValue?.members else { return value }
        // An object that has the person's value itself is the person's record.
        let isRecord = members.contains {
            $0.value.arrayValue == nil && $0.value.objectValue == nil && hit($0.value) != nil
        }
        var part = JSONObject()
        for member in members {
            if !isKey(member.key), hit(member.value) != nil {
                part.set(member.key, ownPart(of: member.value))
            } else if isRecord || isKey(member.key) {
                part.set(member.key, member.value)
            }
        }
        return .object(part)
    }

    static func parsed(_ json: String) -> JSONValue? {
        try? JSONParser.parse(json, limits: JSONLimits(depth: JSONLimits.deepest))
    }

    /// Whether a member is named after the person, as in a map by address.
    private func isKey(_ name: String) -> Bool {
        needles.contains { $0.isDistinctive && $0.text == name.lowercased() }
    }

    /// A cheap test, which nearly all values fail.
    private func mayOccur(in text: String) -> Bool {
        var text = text
        return text.withUTF8 { bytes in
            needles.contains { needle in
                needle.anchors.allSatisfy { anchor in
                    var (start, length) = (0, 0)
                    while length < anchor.count, start + anchor.count <= bytes.count {
                        (start, length) =
                            bytes[start + length] | 0x20 == anchor[length] ? (start, length + 1) : (start + 1, 0)
                    }
                    return length == anchor.count
                }
            }
        }
    }

    private static func contains(_ needle: [Character], in text: [Character]) -> Bool {
        func isWord(_ place: Int) -> Bool {
            // Chinese and Japanese put no blanks around an address.
            guard text.indices.contains(place), text[place] < "\u{2E80}" else { return false }
            return text[place].isLetter || text[place].isNumber
        }
        func continues(_ place: Int, _ step: Int) -> Bool {
            guard text.indices.contains(place) else { return false }
            let joins = "._-+@".contains(text[place]) || step < 0 && text[place] == "'"
            return isWord(place) || joins && isWord(place + step)
        }
        return stride(from: 0, through: text.count - needle.count, by: 1).contains { start in
            guard text[start] == needle.first, text[start...].starts(with: needle) else { return false }
            return !continues(start - 1, -1) && !continues(start + needle.count, 1)
        }
    }
}
