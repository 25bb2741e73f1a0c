package import JSON

/// A form, in the format of `.form` files, that is generated from the types of variables.
package struct TypeForm: Sendable {
    package struct Variable: Sendable {
        let name: String
        let schema: TypeSchema
        let isList: Bool
        let isRequired: Bool
        let isReadOnly: Bool

        package init(_ name: String, _ schema: TypeSchema, isList: Bool, isRequired: Bool, isReadOnly: Bool) {
            (self.name, self.schema, self.isList) = (name, schema, isList)
            (self.isRequired, self.isReadOnly) = (isRequired, isReadOnly)
        }
    }

    private let fields: [TypeField]

    package init(_ variables: [Variable]) {
        self.fields = variables.map { variable in
            var builder = TypeFieldBuilder(schema: variable.schema)
            var field = builder.field(variable.name, nodes: [0], asList: variable.isList)
            field.isRequired = variable.isRequired
            if variable.isReadOnly { field.isReadOnly = true }
            return field
        }
    }

    package func json(id: String) -> JSONValue {
        JSONValue(members: [
            "id": .string(id), "type": .string("default"),
            "components": .array(self.fields.map { $0.component(id: $0.name, isNeeded: true) }),
        ])
    }

    /// Variables as the fields hold them: what has no field of its own is JSON text.
    package func shown(_ variables: JSONObject) -> JSONObject { TypeField.shown(variables, self.fields) }

    /// The variables that a filled-in form sets. Empty fields are left out, and JSON text becomes its value.
    ///
    /// - Parameter original: the variables before. What the form has not changed stays as it is there.
    package func submitted(_ values: JSONObject, over original: JSONObject = JSONObject()) -> JSONObject {
        var variables = TypeField.submitted(values, self.fields, over: .object(original))
        for field in self.fields where field.isReadOnly { variables.remove(field.name) }
        return variables
    }
}

/// The part of a form for one variable or property.
struct TypeField: Sendable {
    enum Kind: Sendable {
        /// A component of this type.
        case plain(String)
        case group([TypeField])
        case list([TypeField])
        /// A text area for what no component can hold.
        case json
    }

    let name: String
    var kind = Kind.json
    /// Of the component.
    var settings = JSONObject()
    var rules = JSONObject()
    var isRequired = false
    var isNullable = false
    var isReadOnly = false

    /// - Parameter isNeeded: false inside an optional object, all of whose fields may stay empty.
    func component(id: String, isNeeded: Bool) -> JSONValue {
        var (component, rules) = (self.settings, self.rules)
        let isNeeded = isNeeded && self.isRequired && !self.isNullable
        func add(_ type: String, _ fields: [TypeField], areNeeded: Bool) {
            component.set("type", .string(type))
            component.set("path", .string(self.name))
            component.set("showOutline", .bool(true))
            component.set(
                "components",
                .array(fields.map { $0.component(id: "\(id).\($0.name)", isNeeded: areNeeded) })
            )
        }
        component.set("id", .string(id))
        if self.isReadOnly { component.set("readonly", .bool(true)) }
        switch self.kind {
        case .group(let fields): add("group", fields, areNeeded: isNeeded)
        case .list(let fields):
            add("dynamiclist", fields, areNeeded: true)
            component.set("isRepeating", .bool(true))
            component.set("allowAddRemove", .bool(true))
            component.set("defaultRepetitions", .int(0))
        case .plain, .json:
            var type = "textarea"
            if case .plain(let name) = self.kind { type = name }
            // False and an empty list are values.
            if isNeeded, type != "checkbox", type != "checklist" { rules.set("required", .bool(true)) }
            component.set("type", .string(type))
            component.set("key", .string(self.name))
            if !rules.isEmpty { component.set("validate", .object(rules)) }
        }
        return .object(component)
    }

    static func shown(_ object: JSONObject, _ fields: [TypeField]) -> JSONObject {
        var object = object
        for field in fields {
            switch (field.kind, object[field.name] ?? .null) {
            case (_, .null): break
            case (.json, let value):
                object.set(field.name, .string(String(decoding: value.serialized(), as: UTF8.self)))
            case (.group(let inner), .object(let value)): object.set(field.name, .object(Self.shown(value, inner)))
            case (.list(let inner), .array(let rows)):
                object.set(
                    field.name,
                    .array(rows.map { row in row.objectValue.map { .object(Self.shown($0, inner)) } ?? row })
                )
            default: break
            }
        }
        return object
    }

    static func submitted(_ object: JSONObject, _ fields: [TypeField], over original: JSONValue?) -> JSONObject {
        var object = object
        for field in fields {
            guard let entered = object[field.name] else { continue }
            let before = original?.objectValue?[field.name]
            if let before, field.isSame(entered, as: before) {
                object.set(field.name, before)
            } else if let value = field.submitted(entered, over: before) {
                object.set(field.name, value)
            } else if field.isRequired, field.isNullable {
                object.set(field.name, .null)
            } else {
                object.remove(field.name)
            }
        }
        return object
    }

    /// Nil for an empty field.
    private func submitted(_ value: JSONValue, over before: JSONValue?) -> JSONValue? {
        let isKept = self.isRequired && !self.isNullable
        switch (self.kind, value) {
        case (_, .null), (_, .string("")): return nil
        case (_, .array([])): return isKept ? value : nil
        // Text that is no JSON stays a string, which the type accepts or refuses.
        case (.json, .string(let text)): return (try? JSONParser.parse(Array(text.utf8))) ?? value
        case (.group(let inner), .object(let object)):
            let result = JSONValue.object(Self.submitted(object, inner, over: before))
            return isKept || !self.isUntouched(value) ? result : nil
        case (.list(let inner), .array(let rows)):
            let old = before?.arrayValue ?? []
            let shape = TypeField(name: self.name, kind: .group(inner))
            let submitted = rows.enumerated().map { index, row -> JSONValue in
                // A row that has moved is known only by its values.
                let origin = old.count == rows.count ? old[index] : old.first { shape.isSame(row, as: $0) }
                return row.objectValue.map { .object(Self.submitted($0, inner, over: origin)) } ?? row
            }
            return .array(submitted)
        default: return value
        }
    }

    /// Whether the form's value is only how it shows what the variable had.
    private func isSame(_ value: JSONValue, as before: JSONValue) -> Bool {
        switch (self.kind, value, before) {
        case (.json, .string(let text), _): return !before.isNull && Array(text.utf8) == before.serialized()
        case (.group(let inner), .object(let object), .object(let old)):
            return object.members.allSatisfy { member in
                let field = inner.first { $0.name == member.key }
                guard let known = old[member.key] else { return field?.isUntouched(member.value) ?? false }
                return field?.isSame(member.value, as: known) ?? (member.value == known)
            }
        case (.list(let inner), .array(let rows), .array(let old)):
            let shape = TypeField(name: self.name, kind: .group(inner))
            return rows.count == old.count && zip(rows, old).allSatisfy { shape.isSame($0, as: $1) }
        default: return value == before
        }
    }

    /// Whether it is as a new form shows it, so that an optional object is not made of defaults and unticked boxes.
    private func isUntouched(_ value: JSONValue) -> Bool {
        guard case .group(let inner) = self.kind, let object = value.objectValue else {
            return [.null, .string(""), .array([]), self.settings["defaultValue"] ?? .bool(false)].contains(value)
        }
        return object.members.allSatisfy { member in
            inner.first { $0.name == member.key }?.isUntouched(member.value) ?? false
        }
    }
}
