import FEEL
import JSON

/// Reads the components of a form. Types that it does not know are skipped and reported, as later Modelers add some.
struct FormParser {
    /// Properties that may be an expression.
    private static let expressions = FormProperty.names(.expression)
    /// Properties that may be an expression or a template.
    private static let texts = FormProperty.names(.text, .markup)

    private(set) var findings: [FormFinding] = []
    private let text: [UInt8]
    private let document: JSONValue
    private var count = 0

    init(text: [UInt8], document: JSONValue) {
        self.text = text
        self.document = document
    }

    mutating func components(of parent: JSONObject, depth: Int) throws(FormError) -> [Component] {
        let owner = depth == 0 ? nil : parent
        guard let listed = parent["components"], !listed.isNull else { return [] }
        guard let items = listed.arrayValue else {
            throw self.error("'components' must be a list, not \(listed.kindName)", in: owner)
        }
        guard depth <= FormLimits.depth else {
            throw self.error("Groups and lists can be nested at most \(FormLimits.depth) deep", in: owner)
        }
        var components: [Component] = []
        for item in items {
            guard let object = item.objectValue else {
                throw self.error("A component must be an object, not \(item.kindName)", in: owner)
            }
            if let component = try self.component(object, depth: depth) { components.append(component) }
        }
        return components
    }

    private mutating func component(_ object: JSONObject, depth: Int) throws(FormError) -> Component? {
        guard let type = object["type"]?.stringValue else {
            throw self.error("The component has no type. Add one, such as \"type\": \"textfield\"", in: object)
        }
        let isGroup =
            FormProperty.pageTypes.contains(type) || type == "dynamiclist" && object["isRepeating"] == .bool(false)
        let known = isGroup ? .group : Component.Kind(rawValue: type)
        self.findings += FormFinding.all(in: object, isKnownType: known != nil)
        guard let kind = known else { return nil }
        self.count += 1
        guard self.count <= FormLimits.components else {
            throw self.error("A form can have at most \(FormLimits.components) components. Split it", in: object)
        }
        var properties = object
        properties.remove("components")
        var component = Component(
            kind: kind,
            number: self.count,
            path: try self.path(of: object, kind),
            properties: .object(properties)
        )
        for name in Self.expressions + Self.texts {
            guard let source = component[name].stringValue else { continue }
            do {
                component.computed[name] = try Self.compile(source, isText: Self.texts.contains(name))
            } catch {
                throw self.error("'\(name)' is not valid. \(error.message)", in: object)
            }
        }
        if kind == .group || kind == .dynamiclist {
            component.children = try self.components(of: object, depth: depth + 1)
        }
        return component
    }

    private static func compile(_ source: String, isText: Bool) throws(Template.SyntaxError) -> Component.Computed? {
        if source.utf8.first == UInt8(ascii: "=") { return .expression(try Template.expression(source)) }
        return isText ? try Template(source).map(Component.Computed.template) : nil
    }

    private func path(of object: JSONObject, _ kind: Component.Kind) throws(FormError) -> [String] {
        guard kind.isField || kind == .group || kind == .dynamiclist else { return [] }
        let name = kind.isField ? "key" : "path"
        guard let text = object[name]?.stringValue, !text.isEmpty else {
            if kind == .group { return [] }
            throw self.error("The component has no \(name). Set '\(name)' to the name of a variable", in: object)
        }
        let path = text.segments
        let isValid = path.allSatisfy { !$0.isEmpty && $0 != Resolver.originKey }
        guard isValid, path.count <= FormLimits.depth else {
            throw self.error(
                "The \(name) '\(text.prefix(100))' is not valid. Use up to \(FormLimits.depth) names, joined by dots",
                in: object
            )
        }
        return path
    }

    // MARK: Errors

    /// - Parameter component: nil for the form itself.
    func error(_ message: String, in component: JSONObject?) -> FormError {
        var before = 0
        if let component { _ = Self.find(component, in: self.document, objectsBefore: &before) }
        let name = ["id", "key", "type"].compactMap { component?[$0]?.stringValue }.first
        return FormError(line: self.line(ofObject: before), component: name, message: message)
    }

    private static func find(_ wanted: JSONObject, in value: JSONValue, objectsBefore count: inout Int) -> Bool {
        if let object = value.objectValue {
            if object == wanted { return true }
            count += 1
        }
        let children = value.objectValue?.members.map(\.value) ?? value.arrayValue ?? []
        return children.contains { Self.find(wanted, in: $0, objectsBefore: &count) }
    }

    /// Parsed values have no positions, so the opening braces of the text are counted.
    private func line(ofObject index: Int) -> Int {
        var (line, opened, isInString, isEscaped) = (1, 0, false, false)
        for byte in self.text {
            if byte == UInt8(ascii: "\n") { line += 1 }
            if byte == UInt8(ascii: "\""), !isEscaped { isInString.toggle() }
            isEscaped = byte == UInt8(ascii: "\\") && !isEscaped
            guard byte == UInt8(ascii: "{"), !isInString else { continue }
            if opened == index { return line }
            opened += 1
        }
        return 1
    }
}
