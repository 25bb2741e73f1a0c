/// A value with a form in JSON. It lets a client use the API's messages without importing the server.
package protocol JSONConvertible {
    /// Reads leniently: what is absent or of another type keeps its default, and what is unknown is ignored.
    init(json: JSONValue)

    var json: JSONValue { get }
}

extension JSONValue {
    package init(_ value: some JSONConvertible) { self = value.json }

    package func read<Value: JSONConvertible>(as type: Value.Type) -> Value { Value(json: self) }

    /// The `items` of a list or of a page of search results.
    package func items<Item: JSONConvertible>(as type: Item.Type) -> [Item] {
        self.objectValue?["items"]?.arrayValue?.map { Item(json: $0) } ?? []
    }
}
