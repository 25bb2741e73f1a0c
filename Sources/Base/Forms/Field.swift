import Basics
import FEEL
import JSON

/// A field whose options and bounds have been evaluated: which values it takes, and how it shows them.
struct Field {
    struct Option {
        let label: String
        let value: JSONValue
    }

    let component: Component
    /// The file types of a file picker, as in HTML.
    let accept: String
    /// Milliseconds since 1970.
    let now: Int64
    /// The minimum of a number, or of a text's length.
    var minimum: Decimal?
    var maximum: Decimal?
    var allowsSeveralFiles = false
    var options: [Option] = []
    var hasFixedOptions = false

    var isRequired: Bool { self.component["validate.required"] == .bool(true) }
    var isSingleChoice: Bool { self.component.kind == .radio || self.component.kind == .select }
    var subtype: String { self.component["subtype"].stringValue ?? "date" }

    var empty: JSONValue {
        switch self.component.kind {
        case .textfield, .textarea: .string("")
        case .checkbox: .bool(false)
        case .checklist, .taglist: .array([])
        default: .null
        }
    }

    /// The value as the field stores it, or nil if the field cannot hold it.
    func normalized(_ value: JSONValue) -> JSONValue? {
        if value.isNull || value == .string("") { return self.empty }
        switch self.component.kind {
        case .textfield, .textarea:
            guard value.objectValue == nil, value.arrayValue == nil else { return nil }
            if self.component.kind == .textarea { return .string(value.text) }
            return .string(String(value.text.map { $0.isNewline ? " " : $0 }))
        case .number:
            guard let number = value.decimal else { return nil }
            if self.component["serializeToString"] == .bool(true) { return .string(number.description) }
            let isWhole = self.component["decimalDigits"].decimal?.isZero == true
            return JSONValue(number, hasPoint: !isWhole && !CanonicalJSON.isPlainInteger(value.text.trimmed))
        case .checkbox: return value.boolValue.map(JSONValue.bool)
        case .datetime: return value.stringValue.flatMap(self.normalizedMoment).map(JSONValue.string)
        case .radio, .select: return self.chosen([value]).map { $0.first ?? .null }
        case .checklist, .taglist: return value.arrayValue.flatMap(self.chosen).map(JSONValue.array)
        case .filepicker:
            let files = value.arrayValue ?? [value]
            guard files.allSatisfy(\.isDocumentReference) else { return nil }
            return files.isEmpty ? .null : .array(files)
        default: return nil
        }
    }

    /// Computed options change with other fields, and a choice that is no longer offered is then dropped.
    private func chosen(_ values: [JSONValue]) -> [JSONValue]? {
        let offered = Set(self.options.map(\.value.json))
        if self.hasFixedOptions, !values.allSatisfy({ offered.contains($0.json) }) { return nil }
        var remaining = offered
        return values.filter { remaining.remove($0.json) != nil }
    }

    private func normalizedMoment(_ written: String) -> String? {
        // Databases put a space before the time.
        let text = String(written.map { $0 == " " ? "T" : $0 })
        return switch self.subtype {
        case "time": FEELTime(written) == nil ? nil : written
        case "datetime": FEELDate(text) != nil ? text + "T00:00" : FEELDateTime(text) == nil ? nil : text
        default: (FEELDate(text) ?? FEELDateTime(text)?.date)?.description
        }
    }

    /// Numbers and options are sent as text, because JavaScript would round them.
    func describe(_ value: JSONValue, in node: inout JSONObject) {
        if self.isRequired { node.set("required", .bool(true)) }
        switch self.component.kind {
        case _ where self.component.kind.hasOptions:
            let chosen = value.isNull ? [] : self.isSingleChoice ? [value] : value.arrayValue ?? []
            let options = self.options.map {
                JSONValue(members: ["label": .string($0.label), "json": .string($0.value.json)])
            }
            node.set("value", .array(chosen.map { .string($0.json) }))
            node.set("options", .array(options))
        case .checkbox: node.set("value", value)
        case .filepicker:
            node.set("value", .array(value.arrayValue ?? []))
            node.set("multiple", .bool(self.allowsSeveralFiles))
        default:
            node.set("value", .string(value.text))
            if let type = self.component["validate.validationType"].stringValue {
                node.set("validationType", .string(type))
            }
            if let pattern = self.component["validate.pattern"].stringValue, Pattern(pattern) == nil {
                node.set("uncheckedPattern", .string(pattern))
                node.set("patternErrorMessage", self.component["validate.patternErrorMessage"])
            }
        }
    }
}
