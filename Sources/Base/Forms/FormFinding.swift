import JSON

/// A component or property of a form that does not take effect.
package struct FormFinding: Sendable, Equatable {
    /// Whether the form submits or shows other data than in Camunda, and does not merely look different.
    package let isUnsupported: Bool
    /// The id of the component, or else its key or type.
    package let component: String
    package let message: String

    private static let known = Dictionary(uniqueKeysWithValues: FormProperty.all.map { ($0.name, $0) })
    private static let groups = Set(FormProperty.all.filter { $0.name.contains(".") }.map { $0.name.segments[0] })
    /// The keys of an option, of a table's column, and of a layout.
    private static let innerKeys = [
        "values": ["label", "value"], "columns": ["label", "key"], "layout": ["row", "columns"],
    ]

    /// Modelers add keys of their own at the top. So only a list is suspect there, and only in an empty form.
    static func all(atTop form: JSONObject) -> [FormFinding] {
        guard form["components"]?.isNull ?? true,
            let list = form.members.first(where: { $0.value.arrayValue?.isEmpty == false })
        else { return [] }
        let message = "The form has no 'components', so it is empty. Rename '\(list.key.prefix(100))' to 'components'"
        let name = String((form["id"]?.stringValue ?? "form").prefix(100))
        return [FormFinding(isUnsupported: false, component: name, message: message)]
    }

    /// Those of one component, without its children.
    static func all(in component: JSONObject, isKnownType: Bool) -> [FormFinding] {
        let name = String((["id", "key", "type"].compactMap { component[$0]?.stringValue }.first ?? "").prefix(100))
        guard isKnownType else {
            let type = (component["type"]?.text ?? "").prefix(100)
            let message = "The type '\(type)' is unknown, so the component is left out. Replace it"
            return [FormFinding(isUnsupported: true, component: name, message: message)]
        }
        let properties = component.members.flatMap { member -> [(path: String, value: JSONValue)] in
            if let allowed = innerKeys[member.key] {
                let keys = (member.value.arrayValue ?? [member.value]).flatMap { $0.objectValue?.keys ?? [] }
                let unknown = Set(keys).subtracting(allowed).sorted()
                return [(member.key, member.value)] + unknown.map { (path: "\(member.key).\($0)", value: .null) }
            }
            guard groups.contains(member.key) else { return [(member.key, member.value)] }
            return (member.value.objectValue?.members ?? []).map { ("\(member.key).\($0.key)", $0.value) }
        }
        return properties.compactMap { path, value in
            guard let property = known[path] else {
                let message = "The property '\(path.prefix(100))' is unknown, and has no effect. Correct or remove it"
                return FormFinding(isUnsupported: false, component: name, message: message)
            }
            if property.isImplemented || value.isNull || value.json == property.defaultValue { return nil }
            let message = "The property '\(path)' is not supported. \(property.note)"
            return FormFinding(isUnsupported: property.use == .unsupported, component: name, message: message)
        }
    }
}
