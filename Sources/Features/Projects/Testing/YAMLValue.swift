import BPMNModel
import Basics
import Bundles
package import CommandLineClient
package import JSON

/// A value of a project's YAML file that knows where it stands, so that every error names its place.
package struct YAMLValue: Sendable {
    package let json: JSONValue
    package let file: String
    private let place: String

    package init(_ json: JSONValue, file: String, place: String = "") {
        (self.json, self.file, self.place) = (json, file, place)
    }

    /// - Parameter file: what messages call it.
    package init(contentsOf path: String, named file: String) throws {
        let limit = FileContents.deploymentBytesLimit
        do {
            let bytes = try TextFile.utf8(try FileContents.read(path, limit: limit), named: file)
            self.init(try YAMLDocument.json(bytes, byteLimit: limit, valueLimit: 2_000_000), file: file)
        } catch let fault as YAMLDocument.Fault {
            throw ClientFailure.usage("\(file), line \(fault.line): \(fault.message)")
        } catch let failure as TextFile.Failure {
            throw ClientFailure.usage(failure.description)
        }
    }

    /// - Parameter text: continues a sentence whose subject is this value.
    package func error(_ text: String) -> ClientFailure {
        .usage(place.isEmpty ? "\(file) \(text)" : "\(file): '\(place)' \(text)")
    }

    /// Another value in the same place.
    package func replaced(by json: JSONValue) -> YAMLValue { YAMLValue(json, file: file, place: place) }

    package subscript(key: String) -> YAMLValue? { json.objectValue?[key].map { child(key, $0) } }

    private func child(_ key: String, _ value: JSONValue) -> YAMLValue {
        YAMLValue(value, file: file, place: place.isEmpty ? key : "\(place).\(key)")
    }

    /// A key without a value counts as an empty mapping.
    package func object() throws -> JSONObject {
        guard let object = json.isNull ? JSONObject() : json.objectValue else {
            throw error("must be a mapping, not \(json.kindName)")
        }
        return object
    }

    package func entries() throws -> [(key: String, value: YAMLValue)] {
        try object().members.map { ($0.key, child($0.key, $0.value)) }
    }

    package func allow(_ keys: [String]) throws {
        guard let unknown = try object().keys.first(where: { !keys.contains($0) }) else { return }
        let hint = NearestWord.hint(for: unknown, among: keys) ?? "Use \(keys.joined(separator: ", "))."
        throw error("has the unknown key '\(unknown)'. \(hint)")
    }

    /// A single value counts as a list of one.
    package var items: [YAMLValue] {
        json.arrayValue?.enumerated().map { YAMLValue($1, file: file, place: "\(place)[\($0 + 1)]") } ?? [self]
    }

    package func text() throws -> String {
        guard let text = json.stringValue ?? json.numberValue?.text ?? json.boolValue?.description else {
            throw error("must be a text, not \(json.kindName)")
        }
        return text
    }

    package func texts() throws -> [String] { try items.map { try $0.text() } }

    package func integer(in bounds: ClosedRange<Int>) throws -> Int {
        guard let number = json.integerValue, bounds.contains(number) else {
            throw error("must be a whole number from \(bounds.lowerBound) to \(bounds.upperBound)")
        }
        return number
    }

    /// In milliseconds.
    package func duration() throws -> Int64 {
        guard let milliseconds = DurationText.lifetime(try text()) else {
            throw error("must be a duration like 30s, 5m, 2d or PT1H, of at most 36500d")
        }
        return milliseconds
    }
}

extension JSONValue {
    /// Whether both are equal, apart from the order of keys and the spelling of numbers.
    package func isEquivalent(to other: JSONValue) -> Bool {
        switch (self, other) {
        case (.number(let left), .number(let right)):
            CanonicalJSON.number(left.text) == CanonicalJSON.number(right.text)
        case (.array(let left), .array(let right)): left.elementsEqual(right) { $0.isEquivalent(to: $1) }
        case (.object(let left), .object(let right)):
            left.count == right.count && left.members.allSatisfy { right[$0.key]?.isEquivalent(to: $0.value) == true }
        case (.string(let left), .string(let right)): left.utf8.elementsEqual(right.utf8)
        default: self == other
        }
    }
}
