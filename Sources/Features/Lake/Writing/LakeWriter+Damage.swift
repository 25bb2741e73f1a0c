import FileStores
import JSON
import LakeTables

/// Tables that other programs cannot open, or that do not fit the journal. Nothing is written until they are repaired.
struct DamagedTables: Error, CustomStringConvertible {
    static let advice = "Restore it from a current copy, or run 'thalweg lake verify --repair'"

    let reasons: [String]

    var description: String { (reasons + [Self.advice]).joined(separator: ". ") }
}

extension LakeWriter {
    /// How much of the data files one thorough inspection reads.
    private static let inspectedBytes: Int64 = 16 << 20

    /// Looks for what would keep other programs from reading a table, and notes data files in `damaged`.
    ///
    /// - Parameter isThorough: also reads the logs, and the next few data files. Otherwise it only lists files.
    /// - Throws: `DamagedTables`.
    func inspect(isThorough: Bool) throws {
        var files: [(path: String, file: DataFile, log: DeltaTable)] = []
        var suspects = Set(damaged.keys)
        for log in sortedTables {
            let paths = Set(try settings.store.list(log.folder))
            do {
                try log.checkLog(in: paths)
                if isThorough { try DeltaTable(log.folder, in: settings.store).checkCheckpoint() }
            } catch let damage as LogDamage {
                throw DamagedTables(reasons: [damage.description])
            }
            for file in log.files.values where Self.epoch(of: file.path) != nil || !paths.contains(file.path) {
                files.append(("\(log.folder)/\(file.path)", file, log))
                if !paths.contains(file.path) { suspects.insert("\(log.folder)/\(file.path)") }
            }
        }
        if isThorough {
            var bytes: Int64 = 0
            let next = files.filter { $0.path > inspectedPath }.sorted { $0.path < $1.path }
            let chosen = next.prefix { item in
                defer { bytes += item.file.size }
                return bytes < Self.inspectedBytes
            }
            suspects.formUnion(chosen.map(\.path))
            inspectedPath = chosen.count < next.count ? chosen.last?.path ?? "" : ""
        }
        damaged = [:]
        for (path, file, log) in files where suspects.contains(path) {
            do {
                try read(file, of: log, try log.columns()) { _ in }
            } catch let damage as DamagedFile {
                damaged[path] = damage.description
            }
        }
    }

    /// Commits every readable data file in a table's folder to its new log. Some have the same rows.
    func adoptFiles(of folder: String) throws {
        let fields = try declare(folder).columns()
        var actions: [JSONValue] = []
        for path in try settings.store.list(folder) where Self.epoch(of: path) != nil && path.hasSuffix(".parquet") {
            let day = String(path.prefix { $0 != "/" }.dropFirst(LakeTable.partition.count + 1))
            guard day >= settings.firstDay ?? day, let bytes = try settings.store.read("\(folder)/\(path)") else {
                continue
            }
            // The log needs the statistics of its rows.
            let rows = ParquetWriter(fields)
            do {
                let content = try ParquetFile(bytes)
                for group in 0..<content.groupCount {
                    let columns = try content.read(fields, group: group)
                    for row in 0..<columns[0].count { rows.append(row: row, of: columns) }
                }
            } catch is ParquetFailure {
                continue
            }
            _ = rows.finish()
            actions.append(describe(rows, path: path, day: day, size: bytes.count).addition(changesData: true))
        }
        if !actions.isEmpty { try commit("REPAIR", [folder: actions]) }
    }
}
