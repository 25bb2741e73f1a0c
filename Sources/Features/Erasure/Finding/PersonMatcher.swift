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
        let scalars: [Unicode.Scalar]
        /// Its longest run of ASCII letters and digits, which JSON does not escape.
        let anchor: [UInt8]
        /// An address or a long id, which occurs nowhere by chance.
        let isDistinctive: Bool
    }

    /// A longer text is a file or a log rather than a message about the person.
    private static let lineLimit = 100
    private let needles: [Needle]

    init(_ values: [String]) {
        needles = values.map { value in
            let text = value.trimmed.lowercased()
            let runs = text.utf8.split { !(48...57).contains($0) && !(97...122).contains($0) }
            return Needle(
                scalars: Array(text.unicodeScalars),
                anchor: runs.max { $0.count < $1.count }.map { Array($0) } ?? [],
                isDistinctive: text.count >= 6 && text.contains { $0 == "@" || $0.isNumber }
            )
        }
    }

    func hit(text: String) -> Hit? {
        guard mayOccur(in: text) else { return nil }
        let scalars = Array(text.lowercased().unicodeScalars)
        // The inputs of decisions are JSON within a text.
        let whole = text[...].trimming(where: { $0 == "\"" || $0.isWhitespace }).lowercased().unicodeScalars
        if needles.contains(where: { $0.scalars.elementsEqual(whole) }) { return Hit(isCertain: true) }
        let found = needles.filter { Self.contains($0.scalars, in: scalars) }
        guard !found.isEmpty else { return nil }
        let lines = scalars.count { $0 == "\n" }
        return Hit(isCertain: found.contains(where: \.isDistinctive), others: lines < Self.lineLimit ? 0 : lines)
    }

    func hit(json: String) -> Hit? {
        guard mayOccur(in: json) else { return nil }
        return Self.parsed(json).map(hit) ?? hit(text: json)
    }

    func hit(_ value: JSONValue) -> Hit? {
        if let text = value.stringValue { return hit(text: text) }
        if let number = value.numberValue {
            let digits = CanonicalJSON.number(number.text).unicodeScalars
            return needles.first { $0.scalars.elementsEqual(digits) }.map { Hit(isCertain: $0.isDistinctive) }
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
            let lines = text.split(whereSeparator: \.isNewline).filter { hit(text: String($0)) != nil }
            return .string(lines.joined(separator: "\n"))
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
        needles.contains { $0.isDistinctive && $0.scalars.elementsEqual(name.lowercased().unicodeScalars) }
    }

    /// A cheap test, which nearly all values fail.
    private func mayOccur(in text: String) -> Bool {
        var text = text
        return text.withUTF8 { bytes in
            needles.contains { needle in
                let anchor = needle.anchor
                var (start, length) = (0, 0)
                while length < anchor.count, start + anchor.count <= bytes.count {
                    (start, length) =
                        bytes[start + length] | 0x20 == anchor[length] ? (start, length + 1) : (start + 1, 0)
                }
                return length == anchor.count
            }
        }
    }

    private static func contains(_ needle: [Unicode.Scalar], in text: [Unicode.Scalar]) -> Bool {
        func isWord(_ place: Int) -> Bool {
            // Chinese and Japanese put no blanks around an address.
            guard text.indices.contains(place), text[place].value < 0x2E80 else { return false }
            return text[place].properties.isAlphabetic || text[place].properties.numericType != nil
        }
        func continues(_ place: Int, _ step: Int) -> Bool {
            guard text.indices.contains(place) else { return false }
            let joins = "._-+@".unicodeScalars.contains(text[place]) || step < 0 && text[place] == "'"
            return isWord(place) || joins && isWord(place + step)
        }
        return stride(from: 0, through: text.count - needle.count, by: 1).contains { start in
            text[start...].starts(with: needle) && !continues(start - 1, -1) && !continues(start + needle.count, 1)
        }
    }
}
