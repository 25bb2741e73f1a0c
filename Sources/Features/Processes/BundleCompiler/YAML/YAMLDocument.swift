package import JSON

/// Other files than bundles, read by the same rules.
package enum YAMLDocument {
    /// What is wrong with a file, and in which line.
    package struct Fault: Error {
        package let line: Int
        package let message: String
    }

    /// The file as JSON. The limits count an alias as what it stands for.
    package static func json(_ file: [UInt8], byteLimit: Int, valueLimit: Int) throws(Fault) -> JSONValue {
        try json(tree(file, byteLimit: byteLimit, valueLimit: valueLimit))
    }

    /// The file's values with their positions. A mapping may still have a key twice.
    package static func tree(_ file: [UInt8], byteLimit: Int, valueLimit: Int) throws(Fault) -> YAMLNode {
        do {
            return try YAMLReader.read(file, limits: .init(bytes: byteLimit, nodes: valueLimit))
        } catch {
            let advice = " Check the indentation. Put a value in quotes if it begins with '*' or contains ': '."
            throw Fault(line: error.line, message: error.message + (error.isSyntax ? advice : ""))
        }
    }

    static func json(_ node: YAMLNode) throws(Fault) -> JSONValue {
        if let value = node.value { return value }
        if let items = node.items { return .array(try items.map(json)) }
        var (object, names) = (JSONObject(), Set<String>())
        for entry in node.entries ?? [] {
            guard entry.key.scalar != nil, names.insert(entry.name).inserted else {
                throw Fault(line: entry.key.line, message: "Keys must be plain, and occur only once.")
            }
            object.set(entry.name, try json(entry.value))
        }
        return .object(object)
    }
}
