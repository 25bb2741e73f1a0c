import BPMNModel
import Basics
import JSON

/// What is wrong with a service description or with a broker's answer.
package struct ServiceFault: Error, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}

/// A value of a document, with its path for messages. Null counts as absent.
struct DocumentPart {
    let value: JSONValue
    let path: String

    private static let nameBytes = 256

    init(_ value: JSONValue, path: String = "") {
        self.value = value
        self.path = path
    }

    subscript(key: String) -> DocumentPart? {
        guard let member = value.objectValue?[key], !member.isNull else { return nil }
        return DocumentPart(member, path: path.isEmpty ? key : "\(path).\(key)")
    }

    func fault(_ expected: String, got: String? = nil, advice: String? = nil) -> ServiceFault {
        let place = path.isEmpty ? "at the top" : "in '\(path.prefix(200))'"
        let found = got ?? String(decoding: value.serialized().prefix(100), as: UTF8.self)
        return ServiceFault(
            "There must be \(expected) \(place), but there is \(found)" + (advice.map { ". \($0)" } ?? "")
        )
    }

    func required(_ key: String) throws -> DocumentPart {
        guard let part = self[key] else { throw fault("'\(key)'", got: "none") }
        return part
    }

    func members(limit: Int = 200) throws -> [(key: String, part: DocumentPart)] {
        guard let object = value.objectValue else { throw fault("keys with values") }
        guard object.count <= limit else { throw fault("at most \(limit) keys", got: "\(object.count)") }
        return object.members.map { ($0.key, DocumentPart($0.value, path: "\(path).\($0.key)")) }
    }

    func allow(_ keys: [String]) throws {
        for (key, _) in try members() where !keys.contains(key) {
            let advice = NearestWord.hint(for: key, among: keys) ?? "Use one of: \(keys.joined(separator: ", "))"
            throw fault("a known key", got: "'\(key.prefix(100))'", advice: advice)
        }
    }

    func items(limit: Int) throws -> [DocumentPart] {
        guard let items = value.arrayValue else { throw fault("a list") }
        guard items.count <= limit else { throw fault("at most \(limit) items", got: "\(items.count)") }
        return items.enumerated().map { DocumentPart($0.element, path: "\(path)[\($0.offset + 1)]") }
    }

    func text(limit: Int = 4_096) throws -> String {
        guard let text = value.stringValue ?? value.numberValue?.text, (1...limit).contains(text.utf8.count) else {
            throw fault("a text of 1 to \(limit) bytes")
        }
        return text
    }

    func name() throws -> String { try text(limit: Self.nameBytes) }

    func flag() throws -> Bool {
        guard let flag = value.boolValue else { throw fault("true or false") }
        return flag
    }

    func integer() throws -> Int64 {
        guard let number = value.int64Value else { throw fault("a whole number") }
        return number
    }

    func number() throws -> JSONNumber {
        guard let number = value.numberValue, number.double?.isFinite == true else { throw fault("a number") }
        return number
    }

    /// In milliseconds.
    func duration(in range: ClosedRange<Int64>, _ limits: String) throws -> Int64 {
        guard let length = value.stringValue.flatMap(DurationText.milliseconds), range.contains(length) else {
            throw fault("a duration of \(limits)")
        }
        return length
    }

    /// An object that is forwarded unchanged.
    func object() throws -> JSONObject {
        let limit = 4_096
        guard let object = value.objectValue, value.serialized().count <= limit else {
            throw fault("keys with values, of at most \(limit) bytes")
        }
        return object
    }
}
