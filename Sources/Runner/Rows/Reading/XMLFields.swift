import JSON

/// Fits XML rows to a schema. The field `net` gets the text of `<net currency="EUR">5</net>`, and a field
/// `net@currency` gets the attribute.
final class XMLFields {
    private let fields: Set<String>
    /// The first attributes that had no field.
    private(set) var dropped: [String] = []

    init(_ schema: RowSchema) { fields = Set(schema.fields.map { Layout.joinedForm(of: $0.name) }) }

    /// The members of a row that a child with attributes and without children becomes; nil if the schema names none.
    func members(of name: String, attributes: [(name: String, value: JSONValue)], text: JSONValue)
        -> [(name: String, value: JSONValue)]?
    {
        guard !fields.isEmpty else { return nil }
        let all = attributes.map { (name: "\(name)@\($0.name)", value: $0.value) }
        let kept = all.filter { isField($0.name) }
        guard isField(name) || !kept.isEmpty else { return nil }
        for (name, _) in all where !isField(name) && dropped.count <= 20 && !dropped.contains(name) {
            dropped.append(name)
        }
        return [(name, text)] + kept
    }

    private func isField(_ name: String) -> Bool { fields.contains(Layout.joinedForm(of: name)) }
}
