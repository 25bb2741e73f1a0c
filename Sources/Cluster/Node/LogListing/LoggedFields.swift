import Basics
import Foundation
import JSON
import Records
import StateMachine

/// Collects an event's fields under their declared names.
struct LoggedFields: FieldVisitor {
    typealias Failure = any Error

    private var object = JSONObject()

    static func object(of event: Event) throws -> JSONObject {
        var fields = LoggedFields()
        switch event.content {
        case let content as any FieldCoded: try fields.visit(content)
        case let content as any InsertsRow: try fields.visit(content.row)
        case let content as any ReplacesRow: try fields.visit(content.row)
        default: fields.object.set("content", .string("\(event.content)"))
        }
        return fields.object
    }

    private mutating func visit(_ content: any FieldCoded) throws {
        var content = content
        try content.fields(&self)
    }

    /// Formats a time as the API does, or as a number if it is out of range, such as "never".
    static func text(of time: GroupTime) -> String {
        guard (0..<253_402_300_800_000).contains(time.rawValue) else { return "\(time)" }
        let (seconds, milliseconds) = time.rawValue.quotientAndRemainder(dividingBy: 1_000)
        let text = Date(timeIntervalSince1970: TimeInterval(seconds)).formatted(.iso8601)
        return "\(text.dropLast()).\(String(1_000 + milliseconds).dropFirst())Z"
    }

    // MARK: Fields

    mutating func field<Value: FieldValue>(_ name: String, _ value: inout Value) throws {
        object.set(name, try LoggedFields.json(value))
    }

    mutating func text(_ name: String, _ bytes: inout [UInt8]) {
        object.set(name, .string(String(decoding: bytes, as: UTF8.self)))
    }

    /// Only its size: files of a deployment are long.
    mutating func blob(_ name: String, _ bytes: inout [UInt8]) { object.set(name, .string("\(bytes.count) bytes")) }

    mutating func list(_ name: String, _ texts: inout [String]) {
        object.set(name, .array(texts.map { .string($0) }))
    }

    mutating func packed<Value: BinaryCodable>(_ name: String, _ values: inout [Value]) {
        object.set(name, .array(values.map { .string("\($0)") }))
    }

    private static func json(_ value: some FieldValue) throws -> JSONValue {
        switch value {
        // Keys are strings, as in the API, because not every JSON parser has 64-bit integers.
        case let key as Key: return .string("\(key)")
        case let time as GroupTime: return .string(text(of: time))
        case let word as any NumberedWord: return .string("\(word)")
        case let flag as Bool: return .bool(flag)
        default: break
        }
        var column = ColumnValue()
        try value.write(column: &column)
        return column.json
    }
}

/// A field's column value, as JSON.
private struct ColumnValue: ColumnWriter {
    private(set) var json = JSONValue.null

    mutating func write(integer: Int64) { json = .int(integer) }
    mutating func write(text: String) { json = .string(text) }
    mutating func write(textBytes: [UInt8]) { json = .string(String(decoding: textBytes, as: UTF8.self)) }
    mutating func write(blob: [UInt8]) { json = .string("\(blob.count) bytes") }
    mutating func write(list: [String]) { json = .array(list.map { .string($0) }) }
    mutating func writeNull() { json = .null }
}
