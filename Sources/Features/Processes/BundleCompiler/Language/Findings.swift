import BPMNParsing
import Basics
import JSON

/// The errors in one file.
struct Findings {
    let fileName: String
    let vocabulary: Vocabulary
    private var collector = FindingCollector(limit: BundleLimits.findings)
    /// See `addIfAlone`.
    private var deferred: [ValidationFinding] = []
    private var faultySteps: Set<String?> = []
    /// Finding similar words is slow, so only the first findings get such a hint.
    private var hintsLeft = 20
    /// The id of the step that is being read.
    var stepID: String?

    init(fileName: String, vocabulary: Vocabulary) {
        self.fileName = fileName
        self.vocabulary = vocabulary
    }

    var error: BPMNError? {
        var all = self.collector
        for finding in self.deferred where !self.faultySteps.contains(finding.elementID) { all.add(finding) }
        return all.error()
    }

    /// Counts only if its step has no other error, of which it is mostly a consequence.
    mutating func addIfAlone(_ rule: ValidationRule, at node: YAMLNode, _ message: String, advice: String) {
        self.deferred.append(self.finding(rule, line: node.line, column: node.column, message, advice: advice))
    }

    mutating func add(_ rule: ValidationRule, at node: YAMLNode, _ message: String, advice: String) {
        self.add(rule, line: node.line, column: node.column, message, advice: advice)
    }

    mutating func add(_ rule: ValidationRule, line: Int, column: Int, _ message: String, advice: String) {
        self.faultySteps.insert(self.stepID)
        self.collector.add(self.finding(rule, line: line, column: column, message, advice: advice))
    }

    private func finding(_ rule: ValidationRule, line: Int, column: Int, _ message: String, advice: String)
        -> ValidationFinding
    {
        ValidationFinding(
            resourceName: self.fileName,
            line: line,
            column: column,
            elementID: self.stepID,
            rule: rule,
            message: message,
            advice: advice
        )
    }

    /// "Did you mean …?"; nil if no word is near.
    mutating func hint(for word: String, among words: [String]) -> String? {
        guard self.hintsLeft > 0, word.utf8.count <= 32 else { return nil }
        self.hintsLeft -= 1
        return NearestWord.hint(for: word, among: words.filter { $0.utf8.count <= 32 })
    }
}

extension YAMLNode {
    /// What it is, for "but got …".
    var phrase: String {
        switch self.content {
        case .scalar(let text, _): self.value == .null ? "nothing" : quoted(text)
        case .list(let items): items.isEmpty ? "an empty list" : "a list"
        case .mapping: "keys with values"
        }
    }
}
