package import BPMNModel
import BPMNParsing
import BuiltInJobs
import Bundles
import DMN
import FEEL
package import FEELChecking
import Forms
package import JSON
import JSONSchema
import JobSchema
import TimeZones

/// Runs the checker of expressions over files that belong together. `lint`, deployments, `apply`, `test` and the
/// editors all come here.
package struct ExpressionReview {
    package typealias File = (name: String, content: [UInt8])

    private let files: [File]
    private let decisions: [DMNFile]
    private var declarations: Declarations
    /// For each use of a decision or form: its id, and the variables that the process is known to have there.
    private var callers: [(id: String, variables: [String])] = []
    package let schemas: DataTypeSchemas

    /// - Parameter types: the schemas of deployed data types. Those among the files take their place.
    /// - Parameter variables: the cluster variables of the files' project.
    package init(_ files: [File], types: [String: JSONValue] = [:], variables: JSONObject = JSONObject()) {
        var types = types
        self.declarations = Declarations(variables: variables)
        let needsCallers = files.contains { ResourceLint.hasDecisions($0.name) || $0.name.hasSuffix(".form") }
        for (name, content) in files {
            if needsCallers { self.callers += Self.callers(in: (name, content)) }
            if let type = TypeName(fileName: String(name.split(separator: "/").last ?? "")) {
                types[type.name] = try? TypeSource(key: 0, name: type, content: content, imports: []).document()
            } else if name.lowercased().hasSuffix(".form"), let form = try? Form(content) {
                self.declarations.forms[form.id] = form.variableTypes
            }
        }
        self.files = files
        self.decisions = files.filter { ResourceLint.hasDecisions($0.name) }.map {
            .init(name: $0.name, bytes: $0.content)
        }
        self.schemas = DataTypeSchemas(types)
        for file in self.callers.isEmpty ? [] : self.decisions {
            for decision in (try? DecisionModel.parse(file, others: self.decisions, indexed: false))?.decisions ?? [] {
                self.declarations.decisions[decision.id] = decision.resultType
            }
        }
    }

    /// A line for each finding of all files.
    package var warnings: [String] {
        self.files.flatMap { file in self.findings(in: file).map { $0.warning(in: file.name) } }
    }

    /// None for a file that cannot be deployed.
    ///
    /// - Parameter findsDifferences: whether to add where a model or decision has another result in Camunda 8.
    package func findings(in file: File, findsDifferences: Bool = false) -> [PlacedFinding] {
        let name = file.name.lowercased()
        if BundleFile.isNamed(file.name) {
            let review = CompiledBundle.review(
                file.content,
                jobs: BuiltInJobs.declarations,
                schemas: self.schemas,
                declarations: self.declarations
            )
            return review.map { Self.findings(ofZoneIn: file.content) + $0 } ?? []
        }
        if ResourceLint.hasDecisions(name) {
            let own = DMNFile(name: file.name, bytes: file.content)
            let supplied = self.supplied(to: file)
            return DecisionModel.review(
                own,
                others: self.decisions,
                supplied: supplied,
                settings: self.declarations.settings,
                findsDifferences: findsDifferences
            )
        }
        if name.hasSuffix(".form") { return (try? Form(file.content))?.review(supplied: self.supplied(to: file)) ?? [] }
        guard [".bpmn", ".bpmn2", ".xml"].contains(where: name.hasSuffix),
            let processes = (try? BPMNParser.parse(file.content, resourceName: name))?.processes
        else { return [] }
        var findings = BPMNParser.review(
            file.content,
            schemas: self.schemas,
            declarations: self.declarations,
            findsDifferences: findsDifferences
        )
        for process in processes {
            for element in process.elements where findings.count < PlacedFinding.limit {
                let form = element.form?.embeddedSchema.flatMap { try? Form(Array($0.utf8), needsID: false) }
                let own = Self.findings(ofJobIn: element, of: process) + (form?.review() ?? []).map(\.finding)
                findings += own.map { PlacedFinding($0, elementID: element.id) }
            }
        }
        return Array(findings.prefix(PlacedFinding.limit))
    }

    private static func findings(ofZoneIn bundle: [UInt8]) -> [PlacedFinding] {
        let zones = SystemTimeZones()
        func exists(_ name: String) -> Bool { zones.offsetSeconds(zone: name, utcEpochSeconds: 0) != nil }
        // A machine without the database of zones cannot tell.
        guard let zone = CompiledBundle.timeZone(in: bundle), !exists(zone.name), exists("Europe/Berlin") else {
            return []
        }
        let message = "The time zone \(excerpt(zone.name)) is unknown, so every run stops at an incident."
        let finding = FEELFinding(.invalidLiteral, message, advice: "Use one like Europe/Berlin.")
        return [PlacedFinding(finding, line: zone.line, elementID: nil)]
    }

    // MARK: Callers of decisions and forms

    private static func callers(in file: File) -> [(id: String, variables: [String])] {
        var model = file.content
        if BundleFile.isNamed(file.name) {
            model = (try? CompiledBundle.compile(model, fileName: "", jobs: BuiltInJobs.declarations).model) ?? []
        } else if !file.name.lowercased().hasSuffix(".bpmn") {
            return []
        }
        var callers: [(id: String, variables: [String])] = []
        for process in (try? BPMNParser.parse(model, resourceName: ""))?.processes ?? [] {
            let outputs: [String] = process.elements.flatMap(\.outputMappings).map { $0.target[0] }
            let inputs: [String] = process.elements.flatMap(\.inputs).map(\.name)
            for element in process.elements {
                let links: [ModelExpression?] = [element.calledDecision?.link.id, element.form?.link.id]
                let own: [String] = element.inputMappings.map { $0.target[0] }
                for case .literal(let id)? in links { callers.append((id: id, variables: outputs + inputs + own)) }
            }
        }
        return callers
    }

    private func supplied(to file: File) -> [String] {
        let ids = Set(self.callers.map(\.id)).filter { file.content.firstRange(of: "\"\($0)\"".utf8) != nil }
        return self.callers.filter { ids.contains($0.id) }.flatMap(\.variables)
    }

    // MARK: Built-in jobs in models

    /// What makes a built-in job fail whatever the data. Unlike a bundle, a model is deployed with it.
    package static func faultsOfJobs(in processes: [ProcessModel]) -> [PlacedFinding] {
        let all = processes.flatMap { process in
            process.elements.flatMap { element in
                Self.findings(ofJobIn: element, of: process).map { PlacedFinding($0, elementID: element.id) }
            }
        }
        return Array(all.filter(\.finding.code.isCertain).prefix(PlacedFinding.limit))
    }

    private static func findings(ofJobIn element: Element, of process: ProcessModel) -> [FEELFinding] {
        guard case .literal(let type)? = element.job?.type, type.hasPrefix(JobDeclaration.typePrefix),
            case let kind = type.dropFirst(JobDeclaration.typePrefix.count).prefix(while: { $0 != "@" }),
            let job = BuiltInJobs.declarations.first(where: { $0.name == kind })
        else { return [] }
        let hasOwn = element.inputMappings.contains { $0.target.first == "with" }
        if !hasOwn, process.elements.contains(where: Self.passesArguments) { return [] }
        return Self.arguments(of: element).map { JobReview(job, arguments: $0, in: .model).findings.map(\.finding) }
            ?? []
    }

    /// The process that a built-in `start` job names, unless it is computed.
    package static func startedProcess(of element: Element) -> ModelExpression? {
        guard case .literal(let type)? = element.job?.type,
            type.prefix(while: { $0 != "@" }) == JobDeclaration.typePrefix + "start",
            let process = Self.arguments(of: element)?["process"], process != JobReview.computed
        else { return nil }
        return process.stringValue.map(ModelExpression.literal)
    }

    private static func arguments(of element: Element) -> JSONObject? {
        var arguments = JSONValue.object(JSONObject())
        for mapping in element.inputMappings where mapping.target.first == "with" {
            arguments = Self.setting(mapping.target.dropFirst(), to: Self.value(of: mapping.source), in: arguments)
        }
        return arguments.objectValue
    }

    /// Whether it sets `with` for other elements.
    private static func passesArguments(_ element: Element) -> Bool {
        let mappings = element.outputMappings + (element.children.isEmpty ? [] : element.inputMappings)
        let names = mappings.map(\.target.first) + [element.script?.resultVariable.first, element.resultVariable]
        return names.contains("with") || element.inputs.contains { $0.name == "with" }
    }

    private static func value(of source: ModelExpression?) -> JSONValue {
        switch source {
        case nil: .null
        case .literal(let text): .string(text)
        case .feel(let source):
            (try? FEELSyntax.expression(source, limits: .default, names: nil)).map(Self.value) ?? JobReview.computed
        }
    }

    /// As much as is written out.
    private static func value(of node: Node) -> JSONValue {
        switch node {
        case .located(let inner, _): return Self.value(of: inner)
        case .constant(.string(let text)): return .string(text)
        case .constant(.boolean(let flag)): return .bool(flag)
        case .constant(.number(let number)):
            return JSONNumber(text: number.description).map { .number($0) } ?? JobReview.computed
        case .list(let elements): return .array(elements.map(Self.value))
        case .context(let entries):
            var object = JSONObject()
            for entry in entries { object.set(entry.key, Self.value(of: entry.value)) }
            return .object(object)
        default: return JobReview.computed
        }
    }

    private static func setting(_ path: ArraySlice<String>, to value: JSONValue, in old: JSONValue) -> JSONValue {
        guard let name = path.first else { return value }
        // What is added to a computed value says nothing about the rest of it.
        guard old != JobReview.computed else { return old }
        var object = old.objectValue ?? JSONObject()
        object.set(name, Self.setting(path.dropFirst(), to: value, in: object[name] ?? .null))
        return .object(object)
    }
}
