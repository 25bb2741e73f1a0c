import Basics
import Records
import SQLite

/// Writes packs of rows into a history partition, within the caller's transactions.
final class PackWriter {
    /// The maximum uncompressed size of a pack. Readers reject larger sizes.
    static let byteLimit = 1 << 30
    static let rowLimit: Int64 = 1 << 24

    private let compressor = Compressor()
    private let insertHead: Statement
    private let insertContent: Statement
    private let widenSpan: Statement
    private let database: Database

    init(_ database: Database) throws {
        self.database = database
        insertHead = try database.prepare("INSERT INTO main.pack VALUES(NULL, ?, 0, ?, ?, ?, ?, ?, ?)")
        insertContent = try database.prepare("INSERT OR REPLACE INTO main.pack_content VALUES(?, ?, ?)")
        widenSpan = try database.prepare(
            """
            INSERT INTO main.pack_span VALUES(?, ?, ?, ?) ON CONFLICT DO UPDATE SET \
            keys = max(keys, excluded.keys), instances = max(instances, excluded.instances), \
            columns = columns | excluded.columns \
            WHERE keys < excluded.keys OR instances < excluded.instances OR columns | excluded.columns <> columns
            """
        )
    }

    func insert(_ rows: PackedRowsWriter) throws {
        guard rows.rowCount > 0 else { return }
        let table = Int64(rows.layout.table.number)
        let keys = PackSummary.range(rows.values[rows.layout.keyColumn].numbers)
        let instances = PackSummary.range(rows.values[rows.layout.instanceColumn].numbers)
        try insertHead.bind(1, table)
        try insertHead.bind(2, keys.lowerBound)
        try insertHead.bind(3, keys.upperBound)
        try insertHead.bind(4, instances.lowerBound)
        try insertHead.bind(5, instances.upperBound)
        try insertHead.bind(6, rows.rowCount)
        try insertHead.run(7, borrowing: PackSummary.bytes(of: rows))
        try store(rows, in: database.lastInsertRowID)
        try widenSpan.bind(1, table)
        try widenSpan.bind(2, keys.upperBound - keys.lowerBound)
        try widenSpan.bind(3, instances.upperBound - instances.lowerBound)
        try widenSpan.bind(4, rows.usedColumns)
        try widenSpan.run()
    }

    /// Removes the rows of some instances from all packs.
    func remove(_ instances: Set<Int64>, _ schema: Schema) throws {
        let packs = PackStorage(database, partition: 0, cache: PackCache())
        for layout in schema.packedLayouts {
            var changed: Set<Int64> = []
            for instance in instances {
                for head in try packs.packs(layout, instance: instance) where !changed.contains(head.key) {
                    let rows = try packs.rows(head, layout)
                    guard try !rows.rows(ofInstance: instance).isEmpty else { continue }
                    changed.insert(head.key)
                    try replace(head, with: rows.without(instances))
                }
            }
        }
    }

    /// Replaces a pack's rows with a subset. Its key range may now be wider than necessary.
    private func replace(_ pack: PackStorage.Head, with rows: PackedRowsWriter) throws {
        let update = try database.prepare(
            "UPDATE main.pack SET revision = revision + 1, rowCount = ?, summary = ? WHERE packKey = ?"
        )
        try update.bind(1, rows.rowCount)
        try update.bind(3, pack.key)
        try update.run(2, borrowing: PackSummary.bytes(of: rows))
        try store(rows, in: pack.key)
    }

    private func store(_ rows: PackedRowsWriter, in pack: Int64) throws {
        let bytes = rows.finish()
        try insertContent.bind(1, pack)
        try insertContent.bind(2, bytes.count)
        try insertContent.run(3, borrowing: compressor.compress(bytes) ?? bytes)
    }

    /// Decompresses a pack's content. Content that compression did not shorten is stored uncompressed.
    static func open(_ content: [UInt8], _ count: Int, _ decompressor: Decompressor) -> [UInt8]? {
        content.count == count ? content : decompressor.decompress(content[...], count: count)
    }
}
