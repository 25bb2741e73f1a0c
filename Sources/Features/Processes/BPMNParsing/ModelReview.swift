import BPMNModel
package import FEELChecking

extension BPMNParser {
    /// What the checker finds in the expressions of a model; nothing if the file is refused.
    ///
    /// - Parameter formVariables: those that the form with an id sets.
    package static func review(
        _ bytes: [UInt8],
        schemas: DataTypeSchemas = DataTypeSchemas(),
        findsDifferences: Bool = false,
        formVariables: (String) -> [String] = { _ in [] }
    ) -> [PlacedFinding] {
        guard let tree = try? XMLTree(bytes, resourceName: "", limits: .default) else { return [] }
        var builder = ModelBuilder(tree: tree, resourceName: "", limits: .default)
        builder.sites = []
        let processes = builder.build()
        guard builder.findings.error() == nil else { return [] }
        let forms = tree.nodes.indices.compactMap { tree.attribute("formId", of: $0) }
        var review = ModelReview(tree, processes, schemas: schemas)
        return review.run(
            builder.sites ?? [],
            supplied: forms.flatMap(formVariables),
            findsDifferences: findsDifferences
        )
    }
}

/// An expression of a model, where it was read.
struct ExpressionSite: Hashable {
    let source: String
    /// Of its attribute or XML element.
    let name: String
    let node: Int
}

/// Workers and callers may set any variable, so a model's names are never complete. What it does declare gives the
/// spellings, and its data objects give the types.
private struct ModelReview {
    private static let setters = ["resultVariable", "inputElement", "outputCollection", "variable", "selectionVar"]
    private static let expectations: [String: StaticType.Kinds] = [
        "conditionExpression": .boolean, "condition": .boolean, "completionCondition": .boolean,
        "loopCondition": .boolean, "activationCondition": .boolean, "when": .boolean, "inputCollection": .list,
        "correlationKey": [.string, .number],
    ]

    private let tree: XMLTree
    private let schemas: DataTypeSchemas
    /// By the id of their scope.
    private var dataObjects: [String: [DataObject]] = [:]
    /// The targets of input mappings, by the XML node of their element.
    private var locals: [Int: [String]] = [:]
    private var variables = NameScope()

    init(_ tree: XMLTree, _ processes: [ProcessModel], schemas: DataTypeSchemas) {
        self.tree = tree
        self.schemas = schemas
        for element in processes.flatMap(\.elements) {
            self.dataObjects[element.id] = element.dataObjects
            self.variables.declare(element.dataObjects.map(\.variable) + element.inputs.map(\.name))
            if element.loop != nil { self.variables.declare(["loopCounter"]) }
        }
        for node in tree.nodes.indices where tree[node].namespace != .bpmn {
            let names = (Self.setters + ["target"]).compactMap { self.variable(in: $0, of: node) }
            let isLocal = tree[node].name == "input" || tree.attribute("inputElement", of: node) != nil
            if isLocal, let owner = self.ancestors(of: node).first(where: { self.isElement($0) }) {
                self.locals[owner, default: []] += names
            }
            if tree[node].name != "input" { self.variables.declare(names) }
            if tree[node].name == "requirement" { self.variables.declare([tree.attribute("name", of: node) ?? ""]) }
            if tree[node].name == "serviceNode" { self.variables.declare(["services", "selected"]) }
        }
        let targets = processes.flatMap(\.elements).flatMap(\.outputMappings).map(\.target).filter { $0.count > 1 }
        for (name, paths) in Dictionary(grouping: targets, by: { $0[0] }) {
            self.variables.types[name] = .any(withEntries: paths.map { $0[1] })
        }
    }

    mutating func run(_ sites: [ExpressionSite], supplied: [String], findsDifferences: Bool) -> [PlacedFinding] {
        self.variables.declare(supplied)
        var seen: Set<ExpressionSite> = []
        let sites = sites.filter { seen.insert($0).inserted }
        self.variables.learn(from: sites.flatMap { FEELChecker().check($0.source).names })
        var findings: [PlacedFinding] = []
        for site in sites where findings.count < PlacedFinding.limit {
            let report = FEELChecker(self.scope(at: site), findsDifferences: findsDifferences)
                .check(site.source, expecting: Self.expectations[site.name] ?? .all)
            // A mapping from `orderID` to `orderId` is there to change the spelling.
            let target = self.targetName(of: site.node)?.lowercased()
            let own = report.findings.filter { $0.code != .similarName || $0.name?.lowercased() != target }
            findings += own.map { self.placed($0, at: site.node) }
        }
        findings += self.tree.nodes.indices.compactMap(self.missingEquals)
        return Array(findings.sorted { $0.line ?? 0 < $1.line ?? 0 }.prefix(PlacedFinding.limit))
    }

    private func placed(_ finding: FEELFinding, at node: Int) -> PlacedFinding {
        PlacedFinding(finding, line: self.tree[node].position.line, elementID: self.tree.nearestID(of: node))
    }

    private func variable(in attribute: String, of node: Int) -> String? {
        self.tree.attribute(attribute, of: node).map { String($0.prefix { $0 != "." }) }
    }

    /// The last part of a mapping's target, which is often the name of its source.
    private func targetName(of node: Int) -> String? {
        self.tree.attribute("target", of: node)?.split(separator: ".").last.map(String.init)
    }

    private func ancestors(of node: Int) -> [Int] { Array(sequence(first: node) { self.tree[$0].parent }) }

    private func isElement(_ node: Int) -> Bool {
        self.tree.attribute("id", of: node).map { self.dataObjects[$0] != nil } ?? false
    }

    private func scope(at site: ExpressionSite) -> NameScope {
        var scope = self.variables
        // An output mapping sees the results, which are not checked before it has run.
        let isTyped = self.tree[site.node].name != "output" && site.name != "check" && site.name != "default"
        for node in self.ancestors(of: site.node).reversed() where self.isElement(node) {
            for name in self.locals[node] ?? [] { scope.types[name] = .any }
            for object in self.dataObjects[self.tree.attribute("id", of: node) ?? ""] ?? [] where isTyped {
                guard self.locals[node]?.contains(object.variable) != true else { continue }
                let type = self.schemas.type(named: object.type)
                scope.types[object.variable] = object.isList ? .list(of: type) : type
            }
        }
        scope.declare(self.targetName(of: site.node).map { [$0] } ?? [])
        if site.name == "when" { scope.types.merge(NameScope.instanceFunctions.types) { $1 } }
        return scope
    }

    /// A mapping may have a fixed text, but hardly the name of its own target, or a path to a known entry.
    private func missingEquals(at node: Int) -> PlacedFinding? {
        let kind = self.tree[node].name
        guard self.tree[node].namespace == .zeebe, kind == "input" || kind == "output",
            let source = self.tree.attribute("source", of: node),
            source.allSatisfy({ $0.isLetter || $0.isNumber || $0 == "_" || $0 == "." })
        else { return nil }
        let path = source.split(separator: ".").map(String.init)
        let isEntry = path.count > 1 && self.variables[path[0]]?.entries?[path[1]] != nil
        guard isEntry || source == self.targetName(of: node) || kind == "output" && source.hasPrefix("result.") else {
            return nil
        }
        let message = "The source \(excerpt(source)) is a fixed text, because it does not start with '='."
        let advice = "Write \(excerpt("=" + source))."
        return self.placed(FEELFinding(.missingEquals, message, advice: advice, suggestion: "="), at: node)
    }
}

extension NameScope {
    /// What conditions on a running instance can call: those of authorizations, and rules of migrations.
    package static let instanceFunctions = NameScope([
        "active": .function(["id"]), "completed": .function(["id"]), "inRegion": .function(["id"]),
        "actor": .function([]),
    ])
}
