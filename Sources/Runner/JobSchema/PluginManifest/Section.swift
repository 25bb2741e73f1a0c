import JSON

/// An object in `plugin.json`, read strictly. Null counts as absent.
struct Section {
    let object: JSONObject
    /// The prefix of its keys in messages, like `needs.`.
    let path: String

    /// - Parameter allowed: nil allows any key.
    init(_ value: JSONValue, path: String, allowed: [String]?) throws(PluginError) {
        let file = PluginManifest.fileName
        guard let object = value.objectValue else {
            let place = path.isEmpty ? file : "\(file): '\(path.dropLast())'"
            throw PluginError("\(place) must be an object, but is \(value.kindName)")
        }
        if let allowed, let other = object.keys.first(where: { !allowed.contains($0) }) {
            throw PluginError(
                "\(file): '\(path)\(other.prefix(80))' is not known. Use one of \(allowed.joined(separator: ", "))"
            )
        }
        (self.object, self.path) = (object, path)
    }

    subscript(name: String) -> JSONValue? { object[name].flatMap { $0.isNull ? nil : $0 } }

    func mismatch(_ name: String, _ expected: String) -> PluginError {
        let found = self[name].map { String(decoding: $0.serialized().prefix(100), as: UTF8.self) } ?? "missing"
        return PluginError(
            "\(PluginManifest.fileName): '\(path)\(name.prefix(200))' must be \(expected), but is \(found)"
        )
    }

    /// Empty if it is absent.
    func section(_ name: String, allowed: [String]?) throws(PluginError) -> Section {
        try Section(self[name] ?? .object(JSONObject()), path: "\(path)\(name).", allowed: allowed)
    }

    func text(_ name: String) throws(PluginError) -> String? {
        guard let value = self[name] else { return nil }
        guard let text = value.stringValue else { throw mismatch(name, "a text") }
        return text
    }

    func texts(_ name: String, _ expected: String, where isValid: (String) -> Bool) throws(PluginError) -> [String] {
        guard let value = self[name] else { return [] }
        guard let items = value.arrayValue, items.count <= 100, case let texts = items.compactMap(\.stringValue),
            texts.count == items.count, texts.allSatisfy(isValid)
        else { throw mismatch(name, "a list of up to 100 texts: \(expected)") }
        return texts
    }

    func integer(_ name: String, in bounds: ClosedRange<Int64>) throws(PluginError) -> Int? {
        guard let value = self[name] else { return nil }
        guard let number = value.int64Value, bounds.contains(number) else {
            throw mismatch(name, "a whole number from \(bounds.lowerBound) to \(bounds.upperBound)")
        }
        return Int(number)
    }
}
