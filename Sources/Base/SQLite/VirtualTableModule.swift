import CSQLite

/// The values of the conditions that a cursor asked for.
package struct ConditionValues {
    private let values: UnsafeMutablePointer<OpaquePointer?>?

    fileprivate init(_ values: UnsafeMutablePointer<OpaquePointer?>?) { self.values = values }

    package func isNull(_ place: Int) -> Bool { type(place) == SQLITE_NULL }

    /// Nil for any other value.
    package func integer(_ place: Int) -> Int64? {
        type(place) == SQLITE_INTEGER ? sqlite3_value_int64(values?[place]) : nil
    }

    /// The UTF-8 bytes; nil for any other value.
    package func text(_ place: Int) -> [UInt8]? {
        guard type(place) == SQLITE_TEXT, let start = sqlite3_value_text(values?[place]) else { return nil }
        return Array(UnsafeBufferPointer(start: start, count: Int(sqlite3_value_bytes(values?[place]))))
    }

    private func type(_ place: Int) -> Int32 { sqlite3_value_type(values?[place]) }
}

/// Receives the value of one column, which is NULL unless set.
package struct ColumnResult {
    private let context: OpaquePointer?

    fileprivate init(_ context: OpaquePointer?) { self.context = context }

    package func set(_ value: Int64) { sqlite3_result_int64(context, value) }

    /// Copies the bytes.
    package func set(text: UnsafeRawBufferPointer) {
        csqlite_result_text_copy(context, text.baseAddress?.assumingMemoryBound(to: CChar.self), UInt64(text.count))
    }

    /// Copies the bytes.
    package func set(blob: UnsafeRawBufferPointer) {
        csqlite_result_blob_copy(context, blob.baseAddress, UInt64(blob.count))
    }
}

/// Creates the tables of one name. The connection owns it, so it holds the connection unowned.
private final class TableFactory {
    unowned let connection: Connection
    let make: () -> any VirtualTable

    init(_ connection: Connection, _ make: @escaping () -> any VirtualTable) {
        self.connection = connection
        self.make = make
    }
}

private final class OpenTable {
    let factory: TableFactory
    let table: any VirtualTable

    init(_ factory: TableFactory) {
        self.factory = factory
        self.table = factory.make()
    }
}

private final class OpenCursor {
    let table: OpenTable
    let cursor: any TableCursor

    init(_ table: OpenTable) {
        self.table = table
        self.cursor = table.table.makeCursor()
    }

    /// SQLite passes on only a result code, so the full error is stored for the statement to rethrow.
    func attempt(_ body: (any TableCursor) throws -> Void) -> Int32 {
        do {
            try body(cursor)
            return SQLITE_OK
        } catch {
            table.factory.connection.failure = error
            return (error as? SQLiteError)?.extendedCode ?? SQLITE_ERROR
        }
    }
}

extension Database {
    /// Adds a virtual table that shadows any table of its name, for this connection only.
    /// - Parameter make: must not keep this database alive.
    package func addVirtualTable(_ name: String, _ make: @escaping () -> any VirtualTable) throws {
        let factory = Unmanaged.passRetained(TableFactory(connection, make)).toOpaque()
        let code = sqlite3_create_module_v2(connection.handle, "thalweg_\(name)", module, factory) { factory in
            // SQLite also calls it when adding fails.
            if let factory { Unmanaged<TableFactory>.fromOpaque(factory).release() }
        }
        try connection.check(code, "adding the virtual table '\(name)'")
        try execute("CREATE VIRTUAL TABLE temp.\(name) USING thalweg_\(name)")
    }
}

// MARK: SQLite callbacks

private typealias TableHandle = UnsafeMutablePointer<sqlite3_vtab>
private typealias CursorHandle = UnsafeMutablePointer<sqlite3_vtab_cursor>

/// Casts SQLite's table pointer back to our struct.
private func own(_ handle: TableHandle?) -> UnsafeMutablePointer<csqlite_object_table> {
    guard let handle else { preconditionFailure("Expected a table of ours, but got none") }
    return UnsafeMutableRawPointer(handle).assumingMemoryBound(to: csqlite_object_table.self)
}

@inline(__always)
private func own(_ handle: CursorHandle?) -> UnsafeMutablePointer<csqlite_object_cursor> {
    guard let handle else { preconditionFailure("Expected a cursor of ours, but got none") }
    return UnsafeMutableRawPointer(handle).assumingMemoryBound(to: csqlite_object_cursor.self)
}

@inline(__always)
private func object<Object: AnyObject>(_ pointer: UnsafeMutableRawPointer?) -> Unmanaged<Object> {
    guard let pointer else { preconditionFailure("Expected a \(Object.self), but got none") }
    return Unmanaged<Object>.fromOpaque(pointer)
}

private func table(_ handle: TableHandle?) -> OpenTable { object(own(handle).pointee.object).takeUnretainedValue() }

@inline(__always)
private func cursor(_ handle: CursorHandle?) -> OpenCursor { object(own(handle).pointee.object).takeUnretainedValue() }

private func connectTable(
    _ database: OpaquePointer?,
    _ factory: UnsafeMutableRawPointer?,
    _ result: UnsafeMutablePointer<TableHandle?>?
) -> Int32 {
    guard let factory, let result else { return SQLITE_MISUSE }
    let table = OpenTable(Unmanaged<TableFactory>.fromOpaque(factory).takeUnretainedValue())
    let code = sqlite3_declare_vtab(database, "CREATE TABLE columns(\(table.table.columnList))")
    guard code == SQLITE_OK else { return code }
    let handle = UnsafeMutablePointer<csqlite_object_table>.allocate(capacity: 1)
    handle.initialize(to: csqlite_object_table())
    handle.pointee.object = Unmanaged.passRetained(table).toOpaque()
    result.pointee = UnsafeMutableRawPointer(handle).assumingMemoryBound(to: sqlite3_vtab.self)
    return SQLITE_OK
}

private func disconnectTable(_ handle: TableHandle?) -> Int32 {
    Unmanaged.passUnretained(table(handle)).release()
    own(handle).deallocate()
    return SQLITE_OK
}

private func comparison(_ code: UInt8) -> TableConstraints.Comparison {
    switch Int32(code) {
    case SQLITE_INDEX_CONSTRAINT_EQ: .equal
    case SQLITE_INDEX_CONSTRAINT_LT: .less
    case SQLITE_INDEX_CONSTRAINT_LE: .lessOrEqual
    case SQLITE_INDEX_CONSTRAINT_GT: .greater
    case SQLITE_INDEX_CONSTRAINT_GE: .greaterOrEqual
    default: .other
    }
}

private func planReading(_ handle: TableHandle?, _ info: UnsafeMutablePointer<sqlite3_index_info>?) -> Int32 {
    guard let info else { return SQLITE_MISUSE }
    let conditions = (0..<Int(info.pointee.nConstraint)).map { place -> TableConstraints.Condition? in
        let constraint = info.pointee.aConstraint[place]
        // Tables compare bytes, so a condition with another collation is left to SQLite.
        let collation = sqlite3_vtab_collation(info, Int32(place)).map { String(cString: $0) }
        guard constraint.usable != 0, collation?.uppercased() == "BINARY" else { return nil }
        return TableConstraints.Condition(
            column: Int(constraint.iColumn),
            comparison: comparison(constraint.op),
            isOneOfMany: sqlite3_vtab_in(info, Int32(place), -1) != 0
        )
    }
    let order = (0..<Int(info.pointee.nOrderBy)).map { place in
        let part = info.pointee.aOrderBy[place]
        return (column: Int(part.iColumn), isDescending: part.desc != 0)
    }
    let answer = table(handle).table.plan(TableConstraints(conditions: conditions, order: order))
    for (place, condition) in answer.wanted.enumerated() {
        info.pointee.aConstraintUsage[condition].argvIndex = Int32(place + 1)
    }
    info.pointee.idxNum = answer.number
    info.pointee.orderByConsumed = answer.isOrdered ? 1 : 0
    info.pointee.estimatedCost = answer.cost
    info.pointee.estimatedRows = answer.rowCount
    return SQLITE_OK
}

private func openCursor(_ handle: TableHandle?, _ result: UnsafeMutablePointer<CursorHandle?>?) -> Int32 {
    let cursor = UnsafeMutablePointer<csqlite_object_cursor>.allocate(capacity: 1)
    cursor.initialize(to: csqlite_object_cursor())
    cursor.pointee.object = Unmanaged.passRetained(OpenCursor(table(handle))).toOpaque()
    result?.pointee = UnsafeMutableRawPointer(cursor).assumingMemoryBound(to: sqlite3_vtab_cursor.self)
    return SQLITE_OK
}

private func closeCursor(_ handle: CursorHandle?) -> Int32 {
    Unmanaged.passUnretained(cursor(handle)).release()
    own(handle).deallocate()
    return SQLITE_OK
}

/// The same for all tables. `nonisolated(unsafe)`: it is never changed.
nonisolated(unsafe) private let module: UnsafeMutablePointer<sqlite3_module> = {
    let module = UnsafeMutablePointer<sqlite3_module>.allocate(capacity: 1)
    module.initialize(to: sqlite3_module())
    module.pointee.xCreate = { database, factory, _, _, result, _ in connectTable(database, factory, result) }
    module.pointee.xConnect = { database, factory, _, _, result, _ in connectTable(database, factory, result) }
    module.pointee.xDisconnect = { disconnectTable($0) }
    module.pointee.xDestroy = { disconnectTable($0) }
    module.pointee.xBestIndex = { planReading($0, $1) }
    module.pointee.xOpen = { openCursor($0, $1) }
    module.pointee.xClose = { closeCursor($0) }
    module.pointee.xFilter = { handle, number, _, _, values in
        cursor(handle).attempt { try $0.begin(number, ConditionValues(values)) }
    }
    module.pointee.xNext = { handle in cursor(handle).attempt { try $0.advance() } }
    module.pointee.xEof = { handle in cursor(handle).cursor.isAtEnd ? 1 : 0 }
    module.pointee.xColumn = { handle, context, column in
        cursor(handle).attempt { try $0.give(Int(column), to: ColumnResult(context)) }
    }
    module.pointee.xRowid = { handle, result in
        result?.pointee = cursor(handle).cursor.rowID
        return SQLITE_OK
    }
    return module
}()
