import Basics
import FEEL
package import FEELChecking
import XMLReading

extension DecisionModel {
    /// What the checker finds in the expressions of a file; nothing if the file is refused.
    ///
    /// - Parameter supplied: variables that its callers are known to have.
    /// - Parameter settings: see `Declarations`.
    /// - Parameter findsDifferences: see `FEELChecker`.
    package static func review(
        _ file: DMNFile,
        others: [DMNFile] = [],
        supplied: [String] = [],
        settings: StaticType = .any,
        findsDifferences: Bool = false
    ) -> [PlacedFinding] {
        let builder = GraphBuilder(others: others, dialect: .camunda, isIndexed: false)
        guard let source = try? builder.build(Source(file)), builder.errors.isEmpty else { return [] }
        var review = DecisionReview(source, builder, findsDifferences: findsDifferences)
        return review.run(supplied: supplied, settings: settings)
    }
}

/// Checks every expression of a file with the names and types that its decision can see.
private struct DecisionReview {
    private static let expressions = ["literalExpression", "inputExpression", "outputEntry", "defaultOutputEntry"]

    private let source: Source
    private let graph: GraphBuilder
    private let sharedNames: FEELNames
    private let findsDifferences: Bool
    /// The input data, and the other variables that the file reads.
    private var variables = NameScope()
    /// The names that are variables for certain: those declared, and those read outside of cells.
    private var certain: Set<String> = []
    private var definedTypes: [Int: StaticType] = [:]
    /// Of the required decisions that declare no type.
    private var results: [Int: StaticType] = [:]
    private var findings: [PlacedFinding] = []

    init(_ source: Source, _ graph: GraphBuilder, findsDifferences: Bool) {
        self.findsDifferences = findsDifferences
        self.source = source
        self.graph = graph
        self.sharedNames = FEELNames(source.names)
    }

    mutating func run(supplied: [String], settings: StaticType) -> [PlacedFinding] {
        if settings.entries != nil { self.variables.types["camunda"] = settings }
        let nodes = self.source.nodes.map { (element: $0.element, node: self.graph.nodes[$0.index]) }
        for (_, node) in nodes where node.role == .input {
            self.variables.types[node.variable] = self.type(node.type?.type)
        }
        self.variables.declare(self.source.imports.map(\.prefix) + supplied)
        self.certain = Set(self.variables.types.keys)
        var reads: [String] = []
        for (element, node) in nodes {
            let parts = self.descendants(of: element)
            let checker = self.checker(of: node, parts)
            for part in parts {
                let names = self.check(part, with: checker)?.names.filter { checker.scope[$0] == nil } ?? []
                let isCell = self.source.document[part].name.hasSuffix("Entry")
                if !isCell { self.certain.formUnion(names) }
                reads += names.filter {
                    checker.scope.intended(by: $0) == nil && (!isCell || self.source.text(of: part) != $0)
                }
            }
        }
        self.variables.learn(from: reads)
        for (element, node) in nodes where node.logic != nil { self.review(node, element) }
        return self.findings.sorted { $0.line ?? 0 < $1.line ?? 0 }
    }

    private mutating func review(_ node: Graph.Node, _ element: Int) {
        let parts = self.descendants(of: element)
        let checker = self.checker(of: node, parts)
        var tested: [Int: StaticType] = [:]
        var unquoted: Set<Int> = []
        for table in parts where self.source.document[table].name == "decisionTable" {
            let rules = self.source.children(of: table, "rule")
            if self.findsDifferences { self.reportDifferences(of: table, rules) }
            for kind in ["input", "output"] {
                let rows = rules.map { self.source.children(of: $0, kind + "Entry") }
                for (position, column) in self.source.children(of: table, kind).enumerated() {
                    let cells = rows.map { $0[position] }
                    let type = self.testedType(of: column)
                    for cell in cells { tested[cell] = type }
                    unquoted.formUnion(self.reportUnquoted(cells, in: column, own: checker.scope))
                }
            }
        }
        for part in parts where !unquoted.contains(part) && self.findings.count < PlacedFinding.limit {
            for finding in self.check(part, with: checker, tested: tested[part] ?? .any)?.findings ?? [] {
                self.add(finding, at: part)
            }
        }
        self.reportUnread(by: node, element)
    }

    /// Nil for an element without an expression.
    private func check(_ element: Int, with checker: FEELChecker, tested: StaticType = .any) -> FEELChecker.Report? {
        let name = self.source.document[element].name
        guard name == "inputEntry" || Self.expressions.contains(name), case let text = self.source.text(of: element),
            !text.isEmpty, text != "-"
        else { return nil }
        return name == "inputEntry" ? checker.check(tests: text, of: tested) : checker.check(text)
    }

    private mutating func add(_ finding: FEELFinding, at element: Int) {
        guard self.findings.count < PlacedFinding.limit else { return }
        let place = self.source.finding(at: element, "")
        self.findings.append(PlacedFinding(finding, line: place.line, elementID: place.elementID))
    }

    private func descendants(of element: Int) -> [Int] {
        var found: [Int] = []
        var pending = [element]
        while let next = pending.popLast() {
            found.append(next)
            pending += self.source.document[next].children.reversed()
        }
        return found
    }

    // MARK: Names and types

    private mutating func checker(of node: Graph.Node, _ parts: [Int]) -> FEELChecker {
        var scope = self.variables
        for requirement in node.requirements where requirement.prefix == nil {
            let required = self.graph.nodes[requirement.node]
            let isFunction = required.role == .knowledge || required.role == .service
            var type = isFunction ? StaticType(.function) : self.type(required.type?.type)
            if required.role == .decision, required.type == nil {
                type = self.results[requirement.node] ?? required.resultType(isStored: false)
                self.results[requirement.node] = type
            }
            for name in requirement.names { scope.types[name] = type }
            scope.declare(requirement.fallbacks.map(\.name))
        }
        if node.role == .knowledge { scope.types[node.variable] = StaticType(.function) }
        for part in parts {
            let element = self.source.document[part]
            // The entries of the filtered elements may hide any name.
            if element.name == "filter" { scope.types = scope.types.mapValues { _ in .any } }
            var names = ["iteratorVariable", "http://camunda.org/schema/1.0/dmn\ninputVariable"].map { element[$0] }
            if element.name == "formalParameter" { names.append(element["name"].map { LogicBuilder.path($0)[0] }) }
            for case let name? in names { scope.types[name] = .any }
            guard element.name == "contextEntry",
                let name = self.source.attribute("name", of: self.source.child(of: part, "variable"))
            else { continue }
            let isFunction = self.source.child(of: part, "functionDefinition") != nil
            scope.types[name] = isFunction && scope.types[name] == nil ? StaticType(.function) : .any
        }
        let declared = GraphBuilder.names(of: node, self.sharedNames)
        return FEELChecker(scope, declared: declared, findsDifferences: self.findsDifferences)
    }

    private mutating func type(_ type: DataType?, depth: Int = 0) -> StaticType {
        guard let type, depth < 8 else { return .any }
        switch type {
        case .builtin(let builtin):
            let kinds = Self.kinds(of: builtin)
            // Dates and times arrive as text, and are converted only in some places.
            return StaticType(kinds.isDisjoint(with: .temporal) ? kinds : kinds.union(.string))
        case .list(let element): return .list(of: self.type(element, depth: depth + 1))
        case .structure(let members):
            var entries = NameScope()
            for member in members { entries.types[member.name] = self.type(member.type, depth: depth + 1) }
            return .context(entries)
        case .function: return .any
        case .constrained(let base, _): return self.type(base, depth: depth + 1)
        case .defined(let index):
            if let known = self.definedTypes[index] { return known }
            self.definedTypes[index] = .any
            let found = self.type(self.graph.types[index], depth: depth + 1)
            self.definedTypes[index] = found
            return found
        }
    }

    private static func kinds(of type: FEELType) -> StaticType.Kinds {
        switch type {
        case .number: .number
        case .string: .string
        case .boolean: .boolean
        case .date, .dateTime: [.date, .dateTime]
        case .time: .time
        case .daysTimeDuration, .yearsMonthsDuration: .duration
        default: .all
        }
    }

    /// Modelers give every new column the type `string`, so that one says nothing. Neither does one that the cells
    /// contradict, which has its own warning.
    private func testedType(of column: Int) -> StaticType {
        let position = self.source.document[column].position
        guard case .builtin(let type)? = self.typeName(of: column).flatMap(DataType.init(builtin:)), type != .string,
            !self.graph.warnings.contains(where: { $0.line == position.line && $0.column == position.column })
        else { return .any }
        return StaticType(Self.kinds(of: type))
    }

    private func typeName(of column: Int) -> String? {
        self.source.attribute("typeRef", of: self.source.child(of: column, "inputExpression") ?? column)
    }

    private mutating func reportDifferences(of table: Int, _ rules: [Int]) {
        let source = self.source
        let hasCatchAll = rules.contains { rule in
            source.children(of: rule, "inputEntry").allSatisfy { ["", "-"].contains(source.text(of: $0)) }
        }
        let fallback = source.child(of: source.child(of: table, "output"), "defaultOutputEntry")
        if source.attribute("hitPolicy", of: table) == "COLLECT", source.attribute("aggregation", of: table) == "COUNT",
            !hasCatchAll, source.text(of: fallback).isEmpty
        {
            let message = "If no rule matches, COUNT gives 0 here and null in Camunda 8."
            self.add(FEELFinding(.differsFromCamunda, message, advice: "Check what reads the result."), at: table)
        }
        for column in source.children(of: table, "input") {
            let text = source.text(of: source.child(of: column, "inputExpression"))
            guard case .builtin(let type)? = self.typeName(of: column).flatMap(DataType.init(builtin:)),
                Self.kinds(of: type).isSubset(of: .temporal), text.split(separator: ".").allSatisfy(Source.isWord)
            else { continue }
            let message =
                "If \(excerpt(text)) is a text, it is converted to the column's type here, but not in Camunda 8."
            let advice = "Convert it in the input expression, as in date(day)."
            self.add(FEELFinding(.differsFromCamunda, message, advice: advice), at: column)
        }
    }

    // MARK: Mistakes of decisions

    /// A word in a column of texts may still be a variable. It is taken for one if the file has it elsewhere, or if it
    /// is spelled like `customerName` and no cell has it in quotes.
    ///
    /// - Returns: the cells that were reported.
    private mutating func reportUnquoted(_ cells: [Int], in column: Int, own scope: NameScope) -> [Int] {
        let texts = cells.map { self.source.text(of: $0) }
        let values = ["inputValues", "outputValues"].map { self.source.text(of: self.source.child(of: column, $0)) }
        let quotedTexts = Set((texts + values).flatMap(Self.parts).filter { $0.hasPrefix("\"") })
        let words = texts.map { text in
            Self.parts(of: text).first { part in
                guard part.first?.isLetter == true,
                    part.allSatisfy({ $0.isLetter || $0.isNumber || "_-".contains($0) }),
                    !["true", "false", "null"].contains(part), case let name = String(part.prefix { $0 != "-" }),
                    !self.certain.contains(name), scope[String(part)] == nil || self.variables[String(part)] != nil,
                    scope[name] == nil || self.variables[name] != nil
                else { return false }
                let isLikeVariable = part.first?.isLowercase == true && part.contains { $0.isUppercase || $0 == "_" }
                return !isLikeVariable || quotedTexts.contains("\"\(part)\"")
            }
        }
        let isInput = self.source.document[column].name == "input"
        let hasOnlyWords = zip(texts, words).allSatisfy { $1 != nil || $0.isEmpty || $0 == "-" }
        let isOfText = self.typeName(of: column) == "string" && hasOnlyWords && (isInput || cells.count > 1)
        guard isOfText || !quotedTexts.isEmpty else { return [] }
        return cells.indices.compactMap { row in
            guard let word = words[row] else { return nil }
            let start = texts[row].utf8.distance(from: texts[row].startIndex, to: word.startIndex)
            let finding = FEELFinding(
                .unquotedText,
                range: start..<(start + word.utf8.count),
                "\(excerpt(word)) is read as a variable, not as a text.",
                advice: "Put it in double quotes. If it is a variable, add it to the file as input data.",
                suggestion: "\"\(word)\""
            )
            self.add(finding, at: cells[row])
            return cells[row]
        }
    }

    /// The values of a cell that only lists some, without the blanks around them.
    private static func parts(of text: String) -> [Substring] {
        let list = text.hasPrefix("not(") && text.hasSuffix(")") ? text.dropFirst(4).dropLast() : text[...]
        let parts = list.split(separator: ",").map(\.trimmed)
        let isPlain = parts.allSatisfy { part in
            let quotes = part.count { $0 == "\"" }
            return quotes == 0 ? !part.contains { "([{".contains($0) } : quotes == 2 && part.hasSuffix("\"")
        }
        return isPlain ? parts : []
    }

    /// After a decision has got another id, the expressions that use it still read the old one.
    private mutating func reportUnread(by node: Graph.Node, _ element: Int) {
        let supplied = Set(node.requirements.flatMap { $0.names + $0.fallbacks.map(\.name) })
        let inputs = Set(self.graph.nodes.lazy.filter { $0.role == .input }.map(\.variable))
        let others = node.reads.filter { !supplied.contains($0) && !inputs.contains($0) }
        for requirement in node.requirements where requirement.prefix == nil && !others.isEmpty {
            let required = self.graph.nodes[requirement.node]
            guard required.role == .decision, requirement.fallbacks.isEmpty,
                !requirement.names.contains(where: node.reads.contains),
                let name = requirement.names.first
            else { continue }
            let read = others.prefix(5).map { excerpt($0) }.joined(separator: ", ")
            let message =
                "It requires the decision \(excerpt(required.id)), but never reads its result. It reads \(read)."
            let advice = "Read the result as \(excerpt(name)), or remove the requirement."
            self.add(FEELFinding(.unreadDecision, message, advice: advice), at: element)
        }
    }
}
