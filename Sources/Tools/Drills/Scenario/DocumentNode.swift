import Yams

/// A part of a scenario file that knows its line. All reading is strict: what is not expected is an error.
struct DocumentNode {
    let node: Node
    let file: String

    var line: Int { self.node.mark?.line ?? 1 }

    func error(_ reason: String) -> ScenarioError { ScenarioError(file: self.file, line: self.line, reason: reason) }

    /// The members of a mapping with these keys.
    func members(_ allowed: [String]) throws(ScenarioError) -> [String: DocumentNode] {
        guard case .mapping(let mapping) = self.node else {
            throw self.error("This must be a mapping with \(Self.list(allowed)), not \(self.kind)")
        }
        var result: [String: DocumentNode] = [:]
        for (key, value) in mapping {
            let place = DocumentNode(node: key, file: self.file)
            guard case .scalar(let scalar) = key, allowed.contains(scalar.string) else {
                let name = key.scalar.map { "'\($0.string)'" } ?? "something else"
                throw place.error("The key \(name) is unknown. Use one of \(Self.list(allowed))")
            }
            guard result.updateValue(DocumentNode(node: value, file: self.file), forKey: scalar.string) == nil else {
                throw place.error("The key '\(scalar.string)' is given twice")
            }
        }
        return result
    }

    /// The items of a list of at most `limit`.
    func items(limit: Int) throws(ScenarioError) -> [DocumentNode] {
        guard case .sequence(let sequence) = self.node else {
            throw self.error("This must be a list, not \(self.kind)")
        }
        guard sequence.count <= limit else {
            throw self.error("The list has \(sequence.count) items, and the limit is \(limit)")
        }
        return sequence.map { DocumentNode(node: $0, file: self.file) }
    }

    /// Text that is not empty.
    func text(limit: Int = 2_000) throws(ScenarioError) -> String {
        guard case .scalar(let scalar) = self.node else { throw self.error("This must be text, not \(self.kind)") }
        let text = scalar.string.split(whereSeparator: { $0.isWhitespace }).joined(separator: " ")
        guard !text.isEmpty, text.utf8.count <= limit else {
            throw self.error("The text must have 1 to \(limit) bytes, not \(text.utf8.count)")
        }
        guard !text.unicodeScalars.contains(where: { $0.value < 32 }) else {
            throw self.error("The text must not have control characters")
        }
        return text
    }

    func flag() throws(ScenarioError) -> Bool {
        switch self.node.scalar?.string {
        case "true": return true
        case "false": return false
        default: throw self.error("This must be true or false, not \(self.shown)")
        }
    }

    func integer(_ range: ClosedRange<Int>) throws(ScenarioError) -> Int {
        guard let value = (self.node.scalar?.string).flatMap({ Int($0) }), range.contains(value) else {
            throw self.error(
                "This must be a whole number from \(range.lowerBound) to \(range.upperBound), not \(self.shown)"
            )
        }
        return value
    }

    func number(_ range: ClosedRange<Double>) throws(ScenarioError) -> Double {
        guard let value = (self.node.scalar?.string).flatMap({ Double($0) }), range.contains(value) else {
            throw self.error("This must be a number from \(range.lowerBound) to \(range.upperBound), not \(self.shown)")
        }
        return value
    }

    /// A duration like `250ms`, `10s` or `5m`, in seconds.
    func duration(_ range: ClosedRange<Double>) throws(ScenarioError) -> Double {
        let text = self.node.scalar?.string ?? ""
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
        guard let choice = (self.node.scalar?.string).flatMap({ Choice(rawValue: $0) }) else {
            throw self.error("This must be \(Self.list(type.allCases.map { $0.rawValue })), not \(self.shown)")
        }
        return choice
    }

    private var kind: String {
        switch self.node {
        case .scalar: self.shown
        case .mapping: "a mapping"
        case .sequence: "a list"
        case .alias: "an alias"
        }
    }

    private var shown: String { self.node.scalar.map { "'\($0.string.prefix(60))'" } ?? self.kind }

    static func list(_ words: [String]) -> String { words.joined(separator: ", ") }
}
