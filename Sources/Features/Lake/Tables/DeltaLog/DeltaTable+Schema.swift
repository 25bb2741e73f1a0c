import FileStores
import JSON
import ProcessKit

extension DeltaTable {
    private static let types: [(name: String, kind: ParquetField.Kind)] = [
        ("boolean", .boolean), ("integer", .int32), ("long", .int64), ("timestamp", .timestamp), ("string", .text),
    ]

    private var storedFields: [JSONValue] {
        (try? JSONParser.parse(metadata.text("schemaString")))?["fields"].arrayValue ?? []
    }

    /// The columns that files have, which may be more than this release knows.
    package func columns() throws -> [ParquetField] {
        let partitions = metadata["partitionColumns"].arrayValue ?? []
        return try storedFields.filter { !partitions.contains($0["name"]) }.map { field in
            guard let type = Self.types.first(where: { $0.name == field.text("type") }) else {
                throw StoreFailure("The column '\(field.text("name"))' of '\(folder)' has an unknown type")
            }
            return ParquetField(field.text("name"), type.kind)
        }
    }

    /// Creates the table, partitioned by a date, or adds the columns that it lacks. None is ever removed or changed.
    package func declare(_ wanted: [ParquetField], partitionedBy date: String, now: Int64) throws {
        func field(_ name: String, _ type: String) -> JSONValue {
            JSONValue(members: [
                "name": .string(name), "type": .string(type), "nullable": .bool(true),
                "metadata": .object(JSONObject()),
            ])
        }
        let isNew = version < 0
        try commit(info: JSONValue(members: ["operation": .string(isNew ? "CREATE TABLE" : "ADD COLUMNS")]), now: now) {
            let present = try columns()
            let missing = wanted.filter { !present.contains($0) }
            if let clash = missing.first(where: { column in present.contains { $0.name == column.name } }) {
                throw StoreFailure("The column '\(clash.name)' of '\(folder)' has another type. Use an empty folder")
            }
            guard !missing.isEmpty else { return nil }
            var fields = storedFields
            for column in missing {
                fields += Self.types.filter { $0.kind == column.kind }.map { field(column.name, $0.name) }
            }
            if version < 0 { fields.append(field(date, "date")) }
            let schema = JSONValue(members: ["type": .string("struct"), "fields": .array(fields)])
            var changed = (version < 0 ? newMetadata(date, now: now) : metadata).objectValue ?? JSONObject()
            changed.set("schemaString", .string(String(decoding: schema.serialized(), as: UTF8.self)))
            let versions = JSONValue(members: ["minReaderVersion": .int(1), "minWriterVersion": .int(2)])
            return (version < 0 ? [JSONValue(members: ["protocol": versions])] : [])
                + [JSONValue(members: ["metaData": .object(changed)])]
        }
    }

    private func newMetadata(_ partition: String, now: Int64) -> JSONValue {
        let id = "xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx".map {
            $0 == "x" ? String(Int.random(in: 0..<16), radix: 16) : String($0)
        }
        return JSONValue(members: [
            "id": .string(id.joined()), "name": .string(folder),
            "format": JSONValue(members: ["provider": .string("parquet"), "options": .object(JSONObject())]),
            "partitionColumns": .array([.string(partition)]), "configuration": .object(JSONObject()),
            "createdTime": .int(now),
        ])
    }
}
