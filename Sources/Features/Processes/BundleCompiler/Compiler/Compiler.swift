import BPMNParsing
import FEEL
import FEELChecking
import JSON
import JobSchema

/// Turns a bundle into a model in one pass. It continues after an error, so that one run reports every fault. Its
/// result is valid only if there are no findings.
///
/// Element ids are derived from step ids, so that instances can be migrated to the next version of a bundle. Generated
/// elements have a dot in their id or start with `_`; steps without an id get one with a hyphen.
struct Compiler {
    static let sourceTag = "thalweg:bundle"

    var findings: Findings
    /// Those that are enabled; nil where there is no server to ask.
    var plugins: [PluginManifest]?
    var names = Names()
    var bundleName = ""
    var defaults: YAMLNode?
    var zone: BundleZone?
    var warningPlan = WarningPlan()
    /// The errors and messages that events refer to.
    var roots: [XMLElement] = []
    var errorIDs: Set<String> = []
    /// How many steps without an id there have been, by action.
    var unnamedCounts: [String: Int] = [:]
    /// Every step by the id of its element.
    var steps: [String: YAMLNode] = [:]
    var stepCount = 0
    var workIDs: [String] = []
    /// The key of the handler whose steps are being read.
    var handler: String?
    var hasUndo = false
    /// For the templates of the job that is being read, by their position in the file.
    var escapings: [[Int]: Escaping] = [:]
    var warnings: [String] = []
    var review: [PlacedFinding] = []
    /// The certain findings so far. Some values are compiled more than once.
    var refused: Set<String> = []
    /// Whether all findings are warnings, because they may rest on files that a deployment does not have.
    var isReview = false
    var schemas = DataTypeSchemas()
    var declarations = Declarations()
    /// The positions of the texts that a runner evaluates as FEEL.
    var rowExpressions: Set<[Int]> = []
    var uncheckedJobs: [String] = []
    var localOutputs: [String] = []
    /// Nil for the model that is deployed.
    var dryRun: DryRunPlan?

    var vocabulary: Vocabulary { self.findings.vocabulary }

    init(findings: Findings) { self.findings = findings }

    mutating func compile(_ file: [UInt8]) -> CompiledBundle {
        var bundle = CompiledBundle(name: "", inputs: [], stepIDs: [], model: [])
        let root: YAMLNode
        do {
            root = try YAMLReader.read(file)
        } catch {
            self.findings.add(error.rule, line: error.line, column: error.column, error.message, advice: error.advice)
            return bundle
        }
        self.findings.check(root, as: Vocabulary.bundle, "at the top of the file")
        self.bundleName = root["name"]?.scalar ?? ""
        self.defaults = root["defaults"]
        self.readZone(root["timeZone"])
        self.warningPlan = WarningPlan(root)
        var extensions = self.inputs(root["inputs"], of: &bundle)
        let content = self.process(root)
        if let node = root["subject"] { extensions.append(self.subject(node)) }
        self.reportUnknownNames()
        extensions += self.sensitive(root)
        guard self.findings.error == nil else { return bundle }
        if self.hasUndo { extensions.append(XMLElement("thalweg:undoInterrupted")) }
        if let warnings = self.warningPlan.element { extensions.append(warnings) }
        extensions.append(XMLElement(Self.sourceTag, text: String(decoding: file, as: UTF8.self)))
        let process = XMLElement(
            "process",
            ["id": self.bundleName, "name": root["title"]?.scalar ?? self.bundleName, "isExecutable": "true"],
            (root["description"]?.scalar.map { [XMLElement("documentation", text: $0)] } ?? [])
                + [XMLElement("extensionElements", [:], extensions)]
        )
        bundle.name = self.bundleName
        bundle.stepIDs = self.workIDs
        bundle.review = self.review
        (bundle.warnings, bundle.uncheckedJobs) = (self.warnings, self.uncheckedJobs)
        bundle.localOutputs = self.localOutputs
        bundle.model = ModelWriter.file(process: process, id: bundle.name, content: content, roots: self.roots)
        self.check(model: bundle.model, of: root)
        return bundle
    }

    /// Models have their own limits. A violation is reported at the step that causes it.
    private mutating func check(model: [UInt8], of root: YAMLNode) {
        do {
            _ = try BPMNParser.parse(model, resourceName: self.findings.fileName)
        } catch {
            // Other findings about a truncated model are only consequences.
            let excess = error.findings.first { $0.rule == .modelTooLarge }
            for finding in excess.map({ [$0] }) ?? error.findings {
                let id = String((finding.elementID ?? "").prefix { $0 != "." })
                let step = self.steps[id] ?? self.steps[id + ".step"]
                self.findings.stepID = step?["id"]?.scalar
                let advice = excess == nil ? finding.advice : "Move steps into a bundle that this one calls."
                self.findings.add(finding.rule, at: step ?? root, finding.message, advice: advice)
            }
        }
    }

    private mutating func subject(_ node: YAMLNode) -> XMLElement {
        self.findings.stepID = nil
        let formula = self.value(node)
        if let fixed = (node.items ?? [node]).first(where: { $0.scalar?.hasPrefix("=") != true && !$0.isTemplate }) {
            let advice = "Write an expression like =customer.email, or [] if runs are about nobody."
            self.findings.add(.bundleValue, at: fixed, "The subject would be the same in every run.", advice: advice)
        }
        return XMLElement("thalweg:subject", ["value": "=" + formula.source])
    }

    /// A misspelt name would leave its value in the open, so it is an error.
    private mutating func sensitive(_ root: YAMLNode) -> [XMLElement] {
        let inputs = (root["inputs"]?.entries ?? []).filter { $0.value["sensitive"]?.value?.boolValue == true }
        var paths = inputs.map(\.name)
        let known = self.names.declared.filter { $0.value.kind != .step }.keys.sorted() + ["outputs", "trigger"]
        for node in root["sensitive"]?.items ?? [] {
            guard let path = node.scalar else { continue }
            let name = String(path.prefix { $0 != "." })
            paths.append(path)
            guard !known.contains(name) || path.contains(where: { $0.isWhitespace || ",[".contains($0) }) else {
                continue
            }
            self.findings.stepID = nil
            let advice = self.findings.hint(for: name, among: known) ?? "Write it like token or login.body.token."
            self.findings.add(
                .bundleName,
                at: node,
                "\(quoted(path)) is no input, item or result of a step.",
                advice: advice
            )
        }
        return paths.isEmpty ? [] : [XMLElement("thalweg:sensitive", ["variables": paths.joined(separator: ", ")])]
    }

    // MARK: Inputs

    private mutating func inputs(_ node: YAMLNode?, of bundle: inout CompiledBundle) -> [XMLElement] {
        guard let node, let entries = node.entries else { return [] }
        if entries.count > BundleLimits.inputs {
            let message = "A bundle has at most \(BundleLimits.inputs) inputs, not \(entries.count)."
            self.findings.add(.bundleTooLarge, at: node, message, advice: "Put some into one object.")
        }
        self.names.isInRun = false
        defer { self.names.isInRun = true }
        var elements: [XMLElement] = []
        for entry in entries.prefix(BundleLimits.inputs) {
            let type = InputType(rawValue: (entry.value["type"] ?? entry.value).scalar ?? "") ?? .any
            elements.append(self.input(entry.name, type, entry.value))
            self.declare(entry.key, as: .input)
            bundle.inputs.append(.init(name: entry.name, type: type))
        }
        // Only now, because a default sees the earlier ones before they have become variables.
        for entry in entries.prefix(BundleLimits.inputs) {
            guard let name = (entry.value["type"] ?? entry.value).scalar else { continue }
            self.names.types[entry.name] =
                InputType(rawValue: name).map { StaticType($0.kinds) } ?? self.schemas.type(named: name)
            if entry.name == "trigger", name == "object" { self.names.types["trigger"] = Self.triggerType }
        }
        return elements
    }

    private mutating func input(_ name: String, _ type: InputType, _ node: YAMLNode) -> XMLElement {
        var (condition, phrase) = type.check
        let dataType = self.dataType(node["type"] ?? node)
        if let dataType { phrase = "a value of the type \(dataType)" }
        if let values = node["values"], let items = values.items {
            let formula = self.value(values)
            if !formula.isLiteral {
                let message = "The values must be written out, not computed by an expression."
                self.findings.add(.bundleValue, at: values, message, advice: "List the values.")
            }
            condition = (condition.map { $0 + " and " } ?? "") + "list contains(\(formula.source), value)"
            phrase = "one of " + items.prefix(20).map(\.phrase).joined(separator: ", ")
        }
        let fallback = node["default"].map { self.value($0) }
        if let given = node["default"], given.value != .null, let fallback, fallback.isLiteral, let condition,
            Self.isFalse("{value: \(fallback.source), holds: \(condition)}.holds")
        {
            let message = "The default of \(quoted(name)) must be \(phrase), not \(given.phrase)."
            let advice = type.isText && given.value?.stringValue == nil ? "Put it in quotes." : "Correct the default."
            self.findings.add(.bundleValue, at: given, message, advice: advice)
        }
        let isRequired = node["required"]?.value?.boolValue ?? (fallback == nil)
        return XMLElement(
            "thalweg:input",
            [
                "name": name, "required": isRequired ? "true" : nil, "default": fallback?.attribute,
                "check": condition.map { "=" + $0 }, "expected": phrase, "type": dataType,
            ]
        )
    }

    /// The name of a deployed type; nil for one of the built-in types.
    private mutating func dataType(_ node: YAMLNode) -> String? {
        guard let name = node.scalar, InputType(rawValue: name) == nil else { return nil }
        if let hint = self.findings.hint(for: name, among: InputType.allCases.map(\.rawValue)) {
            self.warn(at: node, "\(quoted(name)) is taken for a deployed data type. \(hint)")
        }
        return name
    }

    /// What cannot be evaluated here is left to the start of a run.
    private static func isFalse(_ source: String) -> Bool {
        let environment = FEELEnvironment(stepLimit: 10_000)
        guard let result = try? FEELExpression(source).evaluate(FEELContext(), environment: environment) else {
            return false
        }
        return result.value != .boolean(true)
    }
}
