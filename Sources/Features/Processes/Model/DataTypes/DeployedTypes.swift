import Basics
package import JSONSchema
package import Records

// A data type is a deployed file `NAME.schema.json`. Its `imports` are its own key and those of the types that it
// refers to, so a version never changes its meaning. A file without them was stored by a release that knew no types.

/// When a group got a version of a type. Keys only grow, so an instance with a smaller key started earlier.
package struct TypeArrivalRecord: Record, Hashable {
    package static let table = Table(number: 200, name: "type_arrival", key: ["resourceKey"], since: 2)
    package static let blank = TypeArrivalRecord()

    package var id = Key(0)
    package var arrivalKey = Key(0)

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("resourceKey", &id)
        try visitor.field("arrivalKey", &arrivalKey)
    }
}

package struct TypeArrived: InsertsRow {
    package static let number: UInt64 = 720
    package var row: TypeArrivalRecord
    package init(_ row: TypeArrivalRecord) { self.row = row }
}

extension FileVersionRecord {
    /// With its version; nil for a file that is no type.
    var typeName: TypeName? { kind == nil && imports != nil ? TypeName(fileName: resourceID)?.at(version) : nil }
}

extension RecordStore {
    /// The named version of a type, or else its newest one that is not deleted.
    func typeFile(_ name: TypeName, tenantID: String) throws -> FileVersionRecord? {
        try newestFile(nil, name.fileName, tenantID: tenantID) { file in
            file.imports != nil && (name.version.map { $0 == file.version } ?? (file.deletedAt == nil))
        }
    }

    /// - Throws: a rejection if it does not compile, which its deployment finds out first.
    func compiledType(_ key: Key) throws -> TypeSchema {
        var sources: [TypeSource] = []
        do {
            var next: Key? = key
            while let key = next {
                guard let file = try fileVersion(key), let name = file.typeName, let bytes = try resource(key)?.content
                else { throw ExecutionFault("The data type \(key) is missing from the state") }
                let imports = file.importedKeys.map(\.rawValue)
                sources.append(TypeSource(key: key.rawValue, name: name, content: bytes, imports: imports))
                next = try sources.missingImport().map { Key($0) }
            }
            return try TypeSchema(sources)
        } catch let error as SchemaError {
            throw Rejection(.invalidArgument, error.description)
        }
    }
}

/// Compiled types by key. Versions never change, and no command reads a type from here that it has added itself.
final class DataTypeCache {
    private static let byteLimit = 256 << 20
    private var schemas: [Key: TypeSchema] = [:]
    private var compatible: [[Key]: Bool] = [:]
    private var bytes = 0

    func schema(_ key: Key, in state: any GroupState) throws -> TypeSchema {
        if let known = schemas[key] { return known }
        let schema = try state.compiledType(key)
        if bytes + schema.weight > Self.byteLimit { removeAll() }
        schemas[key] = schema
        bytes += schema.weight
        return schema
    }

    /// Whether a version accepts all that an earlier one does.
    func isCompatible(_ key: Key, with earlier: Key, in state: any GroupState) throws -> Bool {
        if let known = compatible[[key, earlier]] { return known }
        let holds = try schema(key, in: state).restrictions(since: schema(earlier, in: state)).isEmpty
        compatible[[key, earlier]] = holds
        return holds
    }

    func removeAll() { (schemas, compatible, bytes) = ([:], [:], 0) }
}

extension Transaction {
    /// - Parameter name: `customer` for the latest version, or `customer@3`.
    /// - Throws: a rejection if there is no such type.
    package func dataType(_ name: String, tenantID: String) throws -> TypeSchema {
        guard let file = try TypeName(name).flatMap({ try state.typeFile($0, tenantID: tenantID) }) else {
            throw Rejection(.invalidArgument, TypeName.absence(of: name))
        }
        return try runtime(Engine.self).dataTypes.schema(file.key, in: state)
    }

    /// - Parameter subject: what the value is, like "The event's data".
    /// - Returns: the version of the type.
    /// - Throws: a rejection that names pointers and rules.
    @discardableResult
    package func requireFit(_ json: [UInt8], type: String, tenantID: String, subject: String) throws -> Int32 {
        let schema = try dataType(type, tenantID: tenantID)
        let validation = schema.validate(json: json)
        guard validation.isValid else { throw Rejection(.invalidArgument, schema.refusal(of: subject, validation)) }
        return schema.name?.version ?? 0
    }
}
