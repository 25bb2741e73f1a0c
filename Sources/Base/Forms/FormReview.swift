import Basics
import FEEL
package import FEELChecking
import JSON

extension Form {
    /// What the checker finds in the form's expressions and fields.
    ///
    /// - Parameter supplied: variables that the processes which show it are known to have.
    package func review(supplied: [String] = []) -> [PlacedFinding] {
        FormReview(self.components, supplied: supplied).findings
    }

    /// The variables that it may set.
    package var variableTypes: [String: StaticType] { FormReview.types(of: FormReview.fields(in: self.components)) }

    /// Whether one of its expressions reads `camunda.secrets`.
    package var readsSecrets: Bool {
        self.review().contains { $0.finding.code == .misplacedSecret && $0.finding.name != nil }
    }
}

private struct FormReview {
    struct Field {
        let component: Component
        /// With those of the containers around it.
        let path: [String]
        /// Whether it, or a container around it, may be hidden or locked.
        let isConditional: Bool
    }

    /// Properties in which a text has no effect, unless it starts with `=`.
    private static let computedOnly = [
        "conditional.hide", "readonly", "disabled", "expression", "valuesExpression", "columnsExpression",
    ]
    private static let conditions = ["conditional.hide", "readonly", "disabled", "multiple"]

    private(set) var findings: [PlacedFinding] = []
    private var checker = FEELChecker()
    private var reads: [String] = []

    init(_ components: [Component], supplied: [String]) {
        self.checker.limits.allowsCaret = true
        let fields = Self.fields(in: components)
        self.checker.scope.types = Self.types(of: fields)
        self.checker.scope.declare(supplied + ["this", "parent"])
        // The first pass only collects the variables that come from the process.
        self.check(components)
        self.checker.scope.learn(from: self.reads)
        self.findings = []
        self.check(components)
        self.checkKeys(of: fields)
    }

    /// Of the variables that these fields set.
    static func types(of fields: [Field]) -> [String: StaticType] {
        var types: [String: StaticType] = [:]
        for field in fields {
            let isPlain = field.path.count == 1 && !field.isConditional && types[field.path[0]] == nil
            types[field.path[0]] = isPlain ? Self.type(of: field.component) : .any
        }
        for (name, rows) in Dictionary(grouping: fields.filter { $0.path.count > 1 }, by: { $0.path[0] }) {
            let inner = rows.map {
                Field(component: $0.component, path: Array($0.path.dropFirst()), isConditional: $0.isConditional)
            }
            let entries = NameScope(Self.types(of: inner))
            let owners = fields.filter { $0.path == [name] }.map(\.component.kind)
            types[name] = owners == [.dynamiclist] ? .list(of: .context(entries)) : .any(with: entries)
        }
        return types
    }

    /// Those that hold a value, and the dynamic lists.
    static func fields(in components: [Component], below path: [String] = [], isConditional: Bool = false) -> [Field] {
        components.flatMap { component in
            let isLimited = ["conditional.hide", "readonly", "disabled"].contains {
                component.computed[$0] != nil || component[$0] == .bool(true)
            }
            let own = Field(
                component: component,
                path: path + component.path,
                isConditional: isConditional || isLimited
            )
            return (component.kind.isField || component.kind == .dynamiclist ? [own] : [])
                + Self.fields(in: component.children, below: own.path, isConditional: own.isConditional)
        }
    }

    private static func type(of component: Component) -> StaticType {
        switch component.kind {
        case .textfield, .textarea, .datetime: StaticType(.string)
        case .number: StaticType(component["serializeToString"] == .bool(true) ? .string : .number)
        case .checkbox: StaticType(.boolean)
        case .checklist, .taglist: StaticType(.list)
        case .radio, .select:
            component["values"].arrayValue?.allSatisfy { $0.objectValue?["value"]?.stringValue != nil } == true
                && component["valuesKey"].isNull && component["valuesExpression"].isNull ? StaticType(.string) : .any
        default: .any
        }
    }

    private mutating func add(_ finding: FEELFinding, to component: Component) {
        guard self.findings.count < PlacedFinding.limit else { return }
        let name = ["id", "key", "type"].compactMap { component[$0].stringValue }.first
        self.findings.append(PlacedFinding(finding, elementID: name))
    }

    private mutating func check(_ components: [Component]) {
        for component in components {
            for (name, computed) in component.computed.sorted(by: { $0.key < $1.key }) {
                switch computed {
                case .expression(let expression):
                    self.check(expression, of: component, expecting: Self.conditions.contains(name) ? .boolean : .all)
                case .template(let template): self.check(template.parts, of: component)
                }
            }
            for name in Self.computedOnly where component.computed[name] == nil {
                guard let text = component[name].stringValue, !text.trimmed.isEmpty else { continue }
                let title = name == "conditional.hide" ? "\"Hide if\"" : "'\(name)'"
                let message = "\(title) does not start with '=', so it is not evaluated."
                let advice = "Write \(excerpt("=" + text.trimmed))."
                self.add(FEELFinding(.missingEquals, message, advice: advice, suggestion: "="), to: component)
            }
            self.check(component.children)
        }
    }

    private mutating func check(_ parts: [Template.Part], of component: Component) {
        for part in parts {
            switch part {
            case .text: break
            case .insert(let expression): self.check(expression, of: component)
            case .condition(let expression, let inner):
                self.check(expression, of: component)
                self.check(inner, of: component)
            case .loop(let expression, let inner):
                self.check(expression, of: component)
                // The entries of the elements may hide any name.
                let outer = (scope: self.checker.scope, readCount: self.reads.count)
                self.checker.scope = NameScope()
                self.check(inner, of: component)
                self.checker.scope = outer.scope
                self.reads.removeLast(self.reads.count - outer.readCount)
            }
        }
    }

    private mutating func check(
        _ expression: FEELExpression,
        of component: Component,
        expecting: StaticType.Kinds = .all
    ) {
        let report = self.checker.check(expression.source, expecting: expecting)
        self.reads += report.names
        for finding in report.findings { self.add(finding, to: component) }
    }

    /// Fields that may be hidden or locked can take turns at a variable.
    private mutating func checkKeys(of fields: [Field]) {
        var taken: Set<[String]> = []
        for field in fields where !field.isConditional && !taken.insert(field.path).inserted {
            let message =
                "Another field also sets \(excerpt(field.path.joined(separator: "."))), so only one value is kept."
            self.add(FEELFinding(.duplicateField, message, advice: "Give each field its own key."), to: field.component)
        }
    }
}
