import JobKit

/// The argument `to.replace`: deletes a parent's rows before a load writes its first new one.
///
/// A parent's rows may be anywhere in the source, and the database may take two spellings for one parent. So it asks
/// the table which parents it has, and spares those whose rows this load has written.
struct ChildReplacement {
    private static let parentLimit = 1_000_000

    /// How many rows it has deleted.
    private(set) var deleted = 0
    private let table: TableName
    private let columns: [ColumnDescription]
    /// The parents whose old rows are gone, as the source and as the table spell them.
    private var known: Set<[SQLValue]> = []
    private var count = 0

    init(_ names: [String], of table: TableDescription) throws {
        guard !names.isEmpty else { throw JobFailure.invalid("'with.to.replace' is empty. Name the parent's columns") }
        self.table = table.name
        columns = try names.map(table.existingColumn)
    }

    /// The place of each of the parent's columns in a writer's rows.
    func places(in writer: TableWriter) throws -> [Int] {
        // Each row would say that its parent has no children.
        guard writer.names.contains(where: { name in !columns.contains { $0.name == name } }) else {
            throw JobFailure.invalid(
                "A row has only the columns of 'with.to.replace'. Name only the parent's columns there, "
                    + "and give a row without children nulls for the others"
            )
        }
        return try columns.map { column in
            guard let place = writer.names.firstIndex(of: column.name) else {
                throw DatabaseError(.statement, "The rows lack the column \(quoted(column.name)) of 'replace'")
            }
            return place
        }
    }

    /// - Parameter values: one for each of the parent's columns.
    func parent(_ values: [SQLValue], in dialect: Dialect) throws -> [SQLValue] {
        try zip(columns, values).map { column, value in
            guard !value.isEmpty else { throw column.misfit("names the parent, and cannot be empty") }
            return try column.stored(value, in: dialect)
        }
    }

    /// - Returns: the parents that it has not seen before, for `spareChildren`.
    mutating func deleteChildren(of parents: Set<[SQLValue]>, in session: any DatabaseSession) throws -> [[SQLValue]] {
        let fresh = Array(parents.filter { !known.contains($0) })
        count += fresh.count
        guard count <= Self.parentLimit else {
            throw JobFailure.tooLarge("'replace' takes at most 1,000,000 parents. Load them in several steps")
        }
        for condition in conditions(try present(fresh, in: session).filter { !known.contains($0) }) {
            deleted += try session.execute("delete from \(table) where \(condition)")
        }
        return fresh
    }

    /// Call it once the rows of these parents are written.
    mutating func spareChildren(of parents: [[SQLValue]], in session: any DatabaseSession) throws {
        known.formUnion(parents)
        known.formUnion(try present(parents, in: session))
    }

    /// How many rows `deleteChildren` would delete.
    func countChildren(of parents: [[SQLValue]], in session: any DatabaseSession) throws -> Int {
        try conditions(Array(Set(try present(parents, in: session)))).reduce(0) { sum, condition in
            try sum + Int(session.value("select count(*) from \(table) where \(condition)").integer ?? 0)
        }
    }

    private func present(_ parents: [[SQLValue]], in session: any DatabaseSession) throws -> [[SQLValue]] {
        try conditions(parents).flatMap {
            try session.rows("select distinct \(names: columns.map(\.name)) from \(table) where \($0)")
        }
    }

    private func conditions(_ parents: [[SQLValue]]) -> [SQL] {
        let names = columns.map(\.name)
        let size = names.count == 1 ? 1_000 : 100
        return stride(from: 0, to: parents.count, by: size).map { start -> SQL in
            let chunk = parents[start...].prefix(size)
            guard names.count > 1 else { return "\(name: names[0]) in (\(values: chunk.map { $0[0] }))" }
            return SQL(joining: chunk.map { "(\(SQL.pairs(names, $0)))" }, with: " or ")
        }
    }
}

extension SQLValue {
    /// A file cannot tell an empty text from a missing one.
    var isEmpty: Bool { isNull || self == .text("") }
}
