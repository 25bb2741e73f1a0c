package import JSON

/// What the other files of a project say about the values that a model or bundle reads.
package struct Declarations: Sendable {
    /// The result of each decision, by its id.
    package var decisions: [String: StaticType] = [:]
    /// The variables that each form sets, by its id.
    package var forms: [String: [String: StaticType]] = [:]
    /// The value of the name `camunda`.
    package let settings: StaticType

    /// - Parameter variables: the project's cluster variables. The cluster may have further ones.
    package init(variables: JSONObject = JSONObject()) {
        let own = Self.type(of: .object(variables), depth: 0)
        let scopes = StaticType.context(NameScope(["env": own, "tenant": own]))
        self.settings = variables.isEmpty ? .any : .context(NameScope(["vars": scopes]))
    }

    private static func type(of value: JSONValue, depth: Int) -> StaticType {
        if let object = value.objectValue, depth < 8 {
            var entries = NameScope()
            entries.isNearlyComplete = true
            for member in object.members { entries.types[member.key] = Self.type(of: member.value, depth: depth + 1) }
            return .context(entries)
        }
        if value.stringValue != nil { return StaticType(.string) }
        if value.numberValue != nil { return StaticType(.number) }
        if value.boolValue != nil { return StaticType(.boolean) }
        return value.arrayValue == nil ? .any : StaticType(.list)
    }
}
