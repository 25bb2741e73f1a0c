import JSON

/// The values that identify a row, in the form that `Column.keyForm` gives them.
struct Key: Hashable {
    /// The most characters of `text` that every database can store and index.
    static let lengthLimit = 500

    let values: [SQLValue]

    init(_ values: [SQLValue]) { self.values = values }

    init(text: String) { values = ((try? JSONParser.parse(Array(text.utf8)))?.arrayValue ?? []).map(SQLValue.init) }

    /// A JSON array, from which the same values can be read again.
    var text: String {
        let elements = values.map { value -> JSONValue in
            switch value {
            case .blob: JSONValue(members: ["base64": value.json])
            case .number(let text): JSONNumber(text: text).map { .number($0) } ?? .string(text)
            default: value.json
            }
        }
        return String(decoding: JSONValue.array(elements).serialized(), as: UTF8.self)
    }

    /// For results, like `{"id": 7}`.
    func json(_ columns: [Column]) -> JSONValue {
        var object = JSONObject()
        for (column, value) in zip(columns, values) { object.set(column.name, value.json) }
        return .object(object)
    }
}

extension Key: Codable {
    init(from decoder: any Decoder) throws { self.init(text: try String(from: decoder)) }
    func encode(to encoder: any Encoder) throws { try text.encode(to: encoder) }
}
