import FEEL
import JSON

extension Resolver {
    mutating func describeField(
        _ component: Component,
        _ frame: Frame,
        _ node: inout JSONObject,
        _ data: inout JSONValue
    ) throws(FormLimitError) {
        let path = frame.prefix + component.path
        var field = try self.field(component, frame, accept: node["accept"]?.stringValue ?? "")
        let original = frame.original[path: path].flatMap { $0.isNull ? nil : $0 }
        var entered = frame.isEditable ? frame.entered[path: path] : nil
        if original?.isMask == true, entered == original { entered = nil }
        // The value behind a mask stays as it is, so no rule can be applied to it.
        let staysHidden = original?.isMask == true && entered == nil
        let (held, withdrawn) = self.offer(original, in: &field, id: node["id"]?.text ?? "")
        let accepted = field.normalized(entered ?? held ?? component["defaultValue"])
        let value = accepted ?? field.empty
        let isChange = entered != nil || (original == nil && !component["defaultValue"].isNull)
        self.result.shown.set(path, to: .string((original ?? .null).json))

        if frame.isEditable {
            self.submit(value, at: path, isChange: isChange, frame, &data)
            let isWithdrawn = (value.arrayValue ?? [value]).contains { withdrawn.contains($0.json) }
            let isMalformed = (entered != nil && accepted == nil) || isWithdrawn
            if !staysHidden, let broken = isMalformed ? field.malformed : field.brokenRule(value) {
                let key = (frame.location + path).joined(separator: ".")
                self.result.violations.append(ResolvedForm.Violation(key: key, message: broken.message))
                node.set("error", broken.json)
            }
        } else if !frame.isDisabled {
            // Showing a variable does not change its type.
            self.submit(original ?? value, at: path, isChange: isChange, frame, &data)
        } else if original == nil, frame.scope.rows.isEmpty, path.count == 1 {
            data.set(path[...], to: value)
        }

        let showsAnything = (component.kind == .textfield || component.kind == .textarea) && !frame.isEditable
        field.describe(showsAnything ? original ?? value : value, in: &node)
        if let original, entered == nil, accepted == nil, !showsAnything {
            node.set("unshown", .string(String(original.text.prefix(200))))
        }
        guard component.kind == .filepicker else { return }
        let files = value.arrayValue ?? []
        let known = original.flatMap(field.normalized)?.arrayValue ?? []
        self.result.uploads += files.filter { !known.contains($0) }
    }

    /// Adds what the variable holds to a field's options, so that it is seen and can stay.
    ///
    /// - Returns: the variable as the options write it, such as `"4200"` for 4200. Also the JSON of its choices that
    ///   other fields have taken from the computed options since the first round: those must be chosen anew.
    private mutating func offer(_ original: JSONValue?, in field: inout Field, id: String)
        -> (held: JSONValue?, withdrawn: Set<String>)
    {
        guard let original, field.component.kind.hasOptions, original != .string("") else { return (original, []) }
        guard let choices = field.isSingleChoice ? [original] : original.arrayValue else { return (original, []) }
        let offered = Set(field.options.map(\.value.json))
        let byText = Dictionary(field.options.map { ($0.value.text, $0.value) }) { first, _ in first }
        var held: [JSONValue] = []
        var withdrawn: Set<String> = []
        for choice in choices {
            if let option = offered.contains(choice.json) ? choice : byText[choice.text] {
                self.matchedOptions[id, default: []].insert(choice.json)
                held.append(option)
                continue
            }
            if self.matchedOptions[id]?.contains(choice.json) == true { withdrawn.insert(choice.json) }
            field.options.append(Field.Option(label: choice.text, value: choice))
            held.append(choice)
        }
        return (field.isSingleChoice ? held[0] : .array(held), withdrawn)
    }

    private mutating func field(_ component: Component, _ frame: Frame, accept: String) throws(FormLimitError) -> Field
    {
        var field = Field(component: component, accept: accept, now: self.evaluation.now)
        let isText = component.kind == .textfield || component.kind == .textarea
        field.minimum = try self.evaluation.value(
            isText ? "validate.minLength" : "validate.min",
            of: component,
            frame.scope
        ).decimal
        field.maximum = try self.evaluation.value(
            isText ? "validate.maxLength" : "validate.max",
            of: component,
            frame.scope
        ).decimal
        field.allowsSeveralFiles = try self.isTrue("multiple", component, frame)
        guard component.kind.hasOptions else { return field }

        var listed = component["values"]
        if component.computed["valuesExpression"] != nil {
            listed = try self.evaluation.value("valuesExpression", of: component, frame.scope)
        } else if let name = component["valuesKey"].stringValue, !name.isEmpty {
            listed = frame.scope.data.json[path: name.segments] ?? .null
        } else {
            field.hasFixedOptions = true
        }
        for item in listed.arrayValue ?? [] {
            guard let value = item.objectValue == nil ? item : item[path: ["value"]], !value.isNull else { continue }
            let label = item[path: ["label"]]?.text ?? value.text
            try self.evaluation.spend(bytes: 16 + label.utf8.count)
            field.options.append(Field.Option(label: label, value: value))
        }
        return field
    }
}

extension JSONValue {
    /// Whether it stands for a sensitive value, or a list of them.
    fileprivate var isMask: Bool { (self.arrayValue ?? [self]).contains(.string("***")) }
}
