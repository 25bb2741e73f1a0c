import FileStores
import JSON
import ProcessKit

extension DeltaTable {
    private static let checkpointInterval: Int64 = 20
    private static let checkpointSuffix = ".checkpoint.parquet"

    private static let checkpointFields: [ParquetField] = {
        func group(_ name: String, _ fields: KeyValuePairs<String, ParquetField.Kind>) -> ParquetField {
            ParquetField(name, .group(fields.map { ParquetField($0, $1) }))
        }
        let format = group("format", ["provider": .text, "options": .textMap]).kind
        return [
            group("txn", ["appId": .text, "version": .int64, "lastUpdated": .int64]),
            group(
                "add",
                [
                    "path": .text, "partitionValues": .textMap, "size": .int64, "modificationTime": .int64,
                    "dataChange": .boolean, "stats": .text, "tags": .textMap,
                ]
            ),
            group(
                "remove",
                [
                    "path": .text, "deletionTimestamp": .int64, "dataChange": .boolean,
                    "extendedFileMetadata": .boolean, "partitionValues": .textMap, "size": .int64,
                ]
            ),
            group(
                "metaData",
                [
                    "id": .text, "name": .text, "description": .text, "format": format, "schemaString": .text,
                    "partitionColumns": .textList, "configuration": .textMap, "createdTime": .int64,
                ]
            ),
            group("protocol", ["minReaderVersion": .int32, "minWriterVersion": .int32]),
        ]
    }()

    /// Writes a checkpoint if one is due, and then shortens the log.
    ///
    /// - Parameters:
    ///   - keptVersions: so many of the latest versions stay readable, at least.
    ///   - horizon: files that were replaced before this time are forgotten.
    package func checkpointIfDue(keptVersions: Int64, horizon: Int64) throws {
        guard version - checkpointVersion >= Self.checkpointInterval else { return }
        tombstones = tombstones.filter { $0.value.integer("deletionTimestamp") ?? 0 >= horizon }
        var actions = [JSONValue(members: ["protocol": versions]), JSONValue(members: ["metaData": metadata])]
        actions += transactions.values.map { JSONValue(members: ["txn": $0]) }
        actions += files.values.sorted { $0.path < $1.path }.map { $0.addition(changesData: false) }
        actions += tombstones.values.map { JSONValue(members: ["remove": $0]) }
        let writer = ParquetWriter(Self.checkpointFields)
        for action in actions { writer.append(record: action) }
        if try store.create("\(logFolder)/\(NumberedName.name(version, Self.checkpointSuffix))", writer.finish()) {
            let pointer = JSONValue(members: ["version": .int(version), "size": .int(Int64(actions.count))])
            try store.replace("\(logFolder)/_last_checkpoint", pointer.serialized())
        }
        _ = try store.create("\(snapshotFolder)/\(NumberedName.name(version))", Self.lines(actions))
        // The previous snapshot stays for a reader that has just listed it.
        try remove(before: checkpointVersion, of: try store.list(snapshotFolder), in: snapshotFolder)
        checkpointVersion = version
        let names = try store.list(logFolder)
        let oldest = NumberedName.numbers(names, Self.checkpointSuffix).last { $0 <= version - keptVersions }
        try remove(before: oldest ?? 0, of: names, in: logFolder)
    }

    /// Checks that the log still has the entries which other programs need to open this version.
    ///
    /// - Parameter paths: all files of the table, relative to it.
    /// - Throws: `LogDamage`.
    package func checkLog(in paths: Set<String>) throws {
        var needed = stride(from: checkpointVersion > 0 ? checkpointVersion + 1 : 0, through: version, by: 1).map {
            NumberedName.name($0)
        }
        if checkpointVersion > 0 {
            needed += [".json", Self.checkpointSuffix].map { NumberedName.name(checkpointVersion, $0) }
        }
        if let name = needed.first(where: { !paths.contains("_delta_log/\($0)") }) {
            throw LogDamage("'\(logFolder)/\(name)' is missing")
        }
    }

    /// Checks that the checkpoint at which other programs begin is whole.
    ///
    /// - Throws: `LogDamage`.
    package func checkCheckpoint() throws {
        let pointer = try store.read("\(logFolder)/_last_checkpoint")
        guard pointer != nil || checkpointVersion > 0 else { return }
        let number = pointer.map { (try? JSONParser.parse($0))?.integer("version") ?? -1 } ?? checkpointVersion
        guard number >= 0 else { throw LogDamage("'\(logFolder)/_last_checkpoint' is damaged") }
        let path = "\(logFolder)/\(NumberedName.name(number, Self.checkpointSuffix))"
        guard let bytes = try store.read(path), bytes.count > 12, bytes.suffix(4).elementsEqual("PAR1".utf8) else {
            throw LogDamage("'\(path)' is missing or damaged")
        }
    }

    private func remove(before oldest: Int64, of names: [String], in folder: String) throws {
        for name in names where NumberedName.number(name) ?? oldest < oldest { try store.remove("\(folder)/\(name)") }
    }
}
