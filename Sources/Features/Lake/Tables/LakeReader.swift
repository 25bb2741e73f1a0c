import Basics
import Dispatch
package import FileStores
import HTTPAPI
import JSON

/// Reads the tables of a lake, on any node or without one.
package struct LakeReader: Sendable {
    private let store: any FileStore

    package init(_ store: any FileStore) { self.store = store }
    package init(location: String) throws { store = try fileStore(at: location, for: .lake) }

    /// Changes whenever the table does; -1 while it does not exist.
    package func version(of table: LakeTable) async throws -> Int64 {
        try await BlockingQueue().run { try DeltaTable(table.rawValue, in: store).version }
    }

    /// Gives `body` the columns of one row group after another, oldest day first. It holds one file in memory.
    ///
    /// - Parameters:
    ///   - from: a time in milliseconds. Like `to`, it only leaves out whole days.
    package func scan(
        _ table: LakeTable,
        columns names: [String],
        from: Int64? = nil,
        to: Int64? = nil,
        _ body: ([ColumnValues]) async throws -> Void
    ) async throws {
        let fields = try names.map { name in
            guard let field = table.fields.first(where: { $0.name == name }) else {
                throw StoreFailure("The table '\(table.rawValue)' has no column '\(name)'")
            }
            return field
        }
        let (queue, first, last) = (BlockingQueue(), from.map(LakeDay.text), to.map(LakeDay.text))
        let files = try await queue.run { Array(try DeltaTable(table.rawValue, in: store).files.values) }
        for file in files.filter({ $0.day >= first ?? $0.day && $0.day <= last ?? $0.day }).inOrder {
            let content = try await queue.run { try file.open(in: store, table: table.rawValue) }
            for group in 0..<content.groupCount {
                try Task.checkCancellation()
                try await body(try await queue.run { try content.read(fields, group: group) })
            }
        }
    }
}

/// A thread for work that blocks, so that a stalled disk blocks nothing else.
package struct BlockingQueue: Sendable {
    private let queue = DispatchQueue(label: "lake")

    package init() {}

    package func run<Value: Sendable>(_ body: @escaping @Sendable () throws -> Value) async throws -> Value {
        try await withCheckedThrowingContinuation { continuation in
            queue.async { continuation.resume(with: Result(catching: body)) }
        }
    }
}

package enum LakeDay {
    package static let length: Int64 = 86_400_000

    package static func text(_ milliseconds: Int64) -> String { String(DateTime.text(milliseconds).prefix(10)) }
}

extension DataFile {
    package var day: String { partitionValues.objectValue?[LakeTable.partition]?.stringValue ?? "" }

    /// - Throws: `ParquetFailure` if it is missing or damaged.
    package func open(in store: any FileStore, table: String) throws -> ParquetFile {
        guard let bytes = try store.read("\(table)/\(path)") else { throw ParquetFailure("it does not exist") }
        return try ParquetFile(bytes)
    }
}

extension [DataFile] {
    /// By day, then by age.
    package var inOrder: [DataFile] { sorted { ($0.day, $0.modifiedAt, $0.path) < ($1.day, $1.modifiedAt, $1.path) } }
}
