package import JSON
import ProcessKit

/// A Parquet file of a table, as its `add` action describes it.
package struct DataFile: Sendable {
    /// Relative to the table.
    package let path: String
    package let partitionValues: JSONValue
    package let size: Int64
    package let modifiedAt: Int64
    package let rowCount: Int64
    /// JSON with `numRecords`, `minValues`, `maxValues` and `nullCount`.
    private let statisticsText: String

    package init(path: String, partitionValues: JSONValue, size: Int64, modifiedAt: Int64, statistics: JSONValue) {
        (self.path, self.partitionValues, self.size, self.modifiedAt) = (path, partitionValues, size, modifiedAt)
        statisticsText = String(decoding: statistics.serialized(), as: UTF8.self)
        rowCount = statistics.integer("numRecords") ?? 0
    }

    init(_ add: JSONValue) {
        (path, partitionValues, statisticsText) = (add.text("path"), add["partitionValues"], add.text("stats"))
        (size, modifiedAt) = (add.integer("size") ?? 0, add.integer("modificationTime") ?? 0)
        rowCount = (try? JSONParser.parse(statisticsText))?.integer("numRecords") ?? 0
    }

    package var statistics: JSONValue { (try? JSONParser.parse(statisticsText)) ?? .null }

    /// - Parameter changesData: false if rows only move between files, so that streaming readers skip them.
    package func addition(changesData: Bool) -> JSONValue {
        let add = JSONValue(members: [
            "path": .string(path), "partitionValues": partitionValues, "size": .int(size),
            "modificationTime": .int(modifiedAt), "dataChange": .bool(changesData), "stats": .string(statisticsText),
        ])
        return JSONValue(members: ["add": add])
    }

    package func removal(at time: Int64, changesData: Bool) -> JSONValue {
        let remove = JSONValue(members: [
            "path": .string(path), "deletionTimestamp": .int(time), "dataChange": .bool(changesData),
            "extendedFileMetadata": .bool(true), "partitionValues": partitionValues, "size": .int(size),
        ])
        return JSONValue(members: ["remove": remove])
    }
}
