import Bundles

/// A part of a scenario file that knows its line. All reading is strict: what is not expected is an error.
struct DocumentNode {
    let node: YAMLNode
    let file: String

    var line: Int { self.node.line }

    func error(_ reason: String) -> ScenarioError { ScenarioError(file: self.file, line: self.line, reason: reason) }

    /// The members of a mapping with these keys.
    func members(_ allowed: [String]) throws(ScenarioError) -> [String: DocumentNode] {
        guard let entries = self.node.entries else {
            throw self.error("This must be a mapping with \(Self.list(allowed)), not \(self.shown)")
        }
        var result: [String: DocumentNode] = [:]
        for entry in entries {
            let place = DocumentNode(node: entry.key, file: self.file)
            guard let key = entry.key.scalar, allowed.contains(key) else {
                let name = entry.key.scalar.map { "'\($0)'" } ?? "something else"
                throw place.error("The key \(name) is unknown. Use one of \(Self.list(allowed))")
            }
            guard result.updateValue(DocumentNode(node: entry.value, file: self.file), forKey: key) == nil else {
                throw place.error("The key '\(key)' is given twice")
            }
        }
        return result
    }

    /// The items of a list of at most `limit`.
    func items(limit: Int) throws(ScenarioError) -> [DocumentNode] {
        guard let sequence = self.node.items else {
            throw self.error("This must be a list, not \(self.shown)")
        }
        guard sequence.count <= limit else {
            throw self.error("The list has \(sequence.count) items, and the limit is \(limit)")
        }
        return sequence.map { DocumentNode(node: $0, file: self.file) }
    }

    /// Text that is not empty.
    func text(limit: Int = 2_000) throws(ScenarioError) -> String {
        guard let scalar = self.node.scalar else { throw self.error("This must be text, not \(self.shown)") }
        let text = scalar.split(whereSeparator: { $0.isWhitespace }).joined(separator: " ")
        guard !text.isEmpty, text.utf8.count <= limit else {
            throw self.error("The text must have 1 to \(limit) bytes, not \(text.utf8.count)")
        }
        guard !text.unicodeScalars.contains(where: { $0.value < 32 }) else {
            throw self.error("The text must not have control characters")
        }
        return text
    }

    func flag() throws(ScenarioError) -> Bool {
        switch self.node.scalar {
        case "true": return true
        case "false": return false
        default: throw self.error("This must be true or false, not \(self.shown)")
        }
    }

    func integer(_ range: ClosedRange<Int>) throws(ScenarioError) -> Int {
        guard let value = self.node.scalar.flatMap({ Int($0) }), range.contains(value) else {
            throw self.error(
                "This must be a whole number from \(range.lowerBound) to \(range.upperBound), not \(self.shown)"
            )
        }
        return value
    }

    func number(_ range: ClosedRange<Double>) throws(ScenarioError) -> Double {
        guard let value = self.node.scalar.flatMap({ Double($0) }), range.contains(value) else {
            throw self.error("This must be a number from \(range.lowerBound) to \(range.upperBound), not \(self.shown)")
        }
        return value
    }

    /// A duration like `250ms`, `10s` or `5m`, in seconds.
    func duration(_ range: ClosedRange<Double>) throws(ScenarioError) -> Double {
        let text = self.node.scalar ?? ""
        for (suffix, factor) in [("ms", 0.001), ("s", 1), ("m", 60), ("h", 3_600)] as [(String, Double)]
        where text.hasSuffix(suffix) {
            guard let value = Double(text.dropLast(suffix.count)), value.isFinite else { continue }
            let seconds = value * factor
            guard range.contains(seconds) else {
                throw self.error(
                    "This must be a duration from \(range.lowerBound) s to \(range.upperBound) s, not \(self.shown)"
                )
            }
            return seconds
        }
        throw self.error("This must be a duration like 250ms, 10s or 5m, not \(self.shown)")
    }

    /// One of some words.
    func choice<Choice: RawRepresentable & CaseIterable>(_ type: Choice.Type) throws(ScenarioError) -> Choice
    where Choice.RawValue == String {
        guard let choice = self.node.scalar.flatMap({ Choice(rawValue: $0) }) else {
            throw self.error("This must be \(Self.list(type.allCases.map { $0.rawValue })), not \(self.shown)")
        }
        return choice
    }

    private var shown: String {
        self.node.scalar.map { "'\($0.prefix(60))'" } ?? (self.node.items == nil ? "a mapping" : "a list")
    }

    static func list(_ words: [String]) -> String { words.joined(separator: ", ") }
}
