import BPMNParsing
import FEELChecking
import JSON
import JobSchema

/// Gives the expressions and jobs of a bundle to the checker.
extension Compiler {
    /// Frequent entries of the results of built-in jobs. They only give spellings, so the list need not be complete.
    private static let resultEntries = [
        "body", "rows", "value", "path", "output", "written", "skipped", "rejects", "inserted", "updated", "rejected",
        "deleted", "quarantined", "headers", "pages", "exitCode", "messageId",
    ]
    private static let resultType = StaticType.any(withEntries: resultEntries + ["status", "count", "files", "size"])
    static let triggerType = StaticType.any(withEntries: [
        "name", "path", "size", "version", "collection", "from", "subject", "text", "attachments", "messageId", "body",
        "headers", "data",
    ])

    var checker: FEELChecker {
        let types = self.names.visible.map { ($0, self.names.types[$0] ?? .any) }
        return FEELChecker(NameScope(Dictionary(uniqueKeysWithValues: types), others: nil))
    }

    mutating func note(_ finding: FEELFinding, at node: YAMLNode) {
        let placed = PlacedFinding(finding, line: node.line, elementID: self.findings.stepID)
        // Some values are compiled more than once.
        if self.review.count < PlacedFinding.limit, !self.review.contains(placed) { self.review.append(placed) }
    }

    /// A name without a value is an error, and all else is a warning.
    mutating func review(_ source: String, at node: YAMLNode, expecting kinds: StaticType.Kinds) {
        for finding in self.checker.check(source, expecting: kinds).findings {
            guard finding.code == .unknownName || finding.code == .unknownFunction, let name = finding.name,
                !self.names.visible.contains(name), Self.wordsOutsideFilters(source).contains(name)
            else {
                self.note(finding, at: node)
                continue
            }
            self.names.unknown.append((finding, node, self.findings.stepID))
        }
    }

    mutating func review(_ job: JobDeclaration, _ node: YAMLNode, into variable: String?) {
        if let variable { self.names.types[variable] = Self.resultType }
        var computed: [[String]] = []
        let value = Self.json(node, at: [], unknown: &computed)
        let shorthand = node.items == nil ? job.shorthand.text : job.shorthand.list
        guard let arguments = value.objectValue ?? shorthand.flatMap({ JSONValue(members: [$0: value]).objectValue })
        else { return }
        func place(_ path: [String]) -> YAMLNode {
            path.reduce(node) { parent, key in
                parent[key] ?? Int(key).flatMap { parent.items?.dropFirst(max($0 - 1, 0)).first } ?? parent
            }
        }
        let review = JobReview(job, arguments: arguments)
        for (path, finding) in review.findings { self.note(finding, at: place(path)) }
        self.rowExpressions.formUnion(review.expressions.map { place($0).position })
        self.reviewNamesakes(in: node["parameters"] ?? node["variables"])
        for data in [node["data"], node["body"]].compactMap({ $0 }) { self.reviewText(data, isLikely: true) }
    }

    /// Warns of a text without quotes that reads like a path into a result.
    ///
    /// - Parameter isLikely: whether any name, path or call is suspect here.
    mutating func reviewText(_ node: YAMLNode, isLikely: Bool = false) {
        guard case .scalar(let text, isPlain: true) = node.content, !self.rowExpressions.contains(node.position),
            text.utf8.count < 500, !node.isComputed
        else { return }
        let parts = text.split(separator: ".", omittingEmptySubsequences: false).map(String.init)
        if parts.allSatisfy(BPMNParser.isVariableName) {
            let isIntoResult =
                parts.count > 1 && (["trigger", "error"].contains(parts[0]) || Self.resultEntries.contains(parts[1]))
            guard self.names.visible.contains(parts[0]), isLikely || isIntoResult else { return }
        } else {
            guard isLikely, text.hasSuffix(")"), case let report = self.checker.check(text), report.findings.isEmpty,
                !report.names.isEmpty
            else { return }
        }
        let message = "\(excerpt(text)) is a fixed text, because it does not start with '='."
        let advice = "Write \(excerpt("=" + text)), or put the text in quotes."
        self.note(FEELFinding(.missingEquals, message, advice: advice, suggestion: "="), at: node)
    }

    /// For values that are handed on by name, as in `with: {day: day}`.
    mutating func reviewNamesakes(in node: YAMLNode?) {
        for entry in node?.entries ?? [] where entry.value.scalar?.split(separator: ".").last == entry.name[...] {
            self.reviewText(entry.value, isLikely: true)
        }
    }
}

extension InputType {
    var kinds: StaticType.Kinds {
        switch self {
        case .string, .date, .datetime, .duration: .string
        case .integer, .number: .number
        case .boolean: .boolean
        case .list: .list
        case .object: .context
        case .any: .all
        }
    }
}
