/// A column of a Parquet file, or a group of them. Every field may be null.
package struct ParquetField: Equatable, Sendable {
    package enum Kind: Equatable, Sendable {
        case boolean
        case int32
        case int64
        /// Microseconds since 1970, in UTC.
        case timestamp
        case text
        case textList
        case textMap
        case group([ParquetField])
    }

    package let name: String
    package let kind: Kind

    package init(_ name: String, _ kind: Kind) { (self.name, self.kind) = (name, kind) }

    /// The columns that hold this field's values.
    func leaves(below parents: [String] = []) -> [Leaf] {
        let path = parents + [name]
        let level = UInt8(path.count)
        func repeated(_ names: [String], level: UInt8) -> Leaf {
            Leaf(path: path + names, kind: .text, level: level, isRepeated: true)
        }
        switch kind {
        case .group(let fields): return fields.flatMap { $0.leaves(below: path) }
        case .textList: return [repeated(["list", "element"], level: level + 2)]
        case .textMap:
            return [
                repeated(["key_value", "key"], level: level + 1), repeated(["key_value", "value"], level: level + 2),
            ]
        default: return [Leaf(path: path, kind: kind, level: level, isRepeated: false)]
        }
    }

    /// The field and its parts as `SchemaElement`s, depth first.
    func elements(isRequired: Bool = false) -> [Thrift] {
        var own: [Int: Thrift] = [3: .i32(isRequired ? 0 : 1), 4: .text(name)]
        var parts: [Thrift] = []
        func annotate(converted: Int, logical: Int, _ details: [Int: Thrift] = [:]) {
            (own[6], own[10]) = (.i32(converted), .fields([logical: .fields(details)]))
        }
        switch kind {
        case .boolean, .int32, .int64: break
        case .timestamp: annotate(converted: 10, logical: 8, [1: .bool(true), 2: .fields([2: .fields([:])])])
        case .text: annotate(converted: 0, logical: 1)
        case .textList:
            annotate(converted: 3, logical: 3)
            own[5] = .i32(1)
            parts = [.fields([3: .i32(2), 4: .text("list"), 5: .i32(1)])] + Self("element", .text).elements()
        case .textMap:
            annotate(converted: 1, logical: 2)
            own[5] = .i32(1)
            parts = [.fields([3: .i32(2), 4: .text("key_value"), 5: .i32(2)])]
            parts += Self("key", .text).elements(isRequired: true) + Self("value", .text).elements()
        case .group(let fields):
            own[5] = .i32(fields.count)
            parts = fields.flatMap { $0.elements() }
        }
        if own[5] == nil { own[1] = .i32(kind.physicalType) }
        return [.fields(own)] + parts
    }
}

extension ParquetField.Kind {
    var physicalType: Int {
        switch self {
        case .boolean: 0
        case .int32: 1
        case .int64, .timestamp: 2
        default: 6
        }
    }

    /// The bytes of an integer.
    var width: Int {
        switch self {
        case .boolean: 1
        case .int32: 4
        default: 8
        }
    }
}

/// A column as it is stored.
struct Leaf {
    let path: [String]
    let kind: ParquetField.Kind
    /// The definition level of a value that is not null.
    let level: UInt8
    let isRepeated: Bool

    var isText: Bool { kind.physicalType == 6 }
}

/// Numbers of the format that both writing and reading use.
enum Format {
    static let magic = Array("PAR1".utf8)
    static let zstd = 6
    static let dataPage = 0
    static let dictionaryPage = 2
    static let plain = 0
    static let runLengths = 3
    static let dictionaryIndexes = 8
    /// A row group ends at either of these.
    static let groupRows = 1 << 17
    static let groupBytes = 16 << 20
}
