import Records
package import StateMachine

/// The tables of a group's state database.
///
/// Most follow from the declarations of the modules' records (`Catalogue`). A column that a view shows (`View.fields`)
/// has the view's name; what a view shows beyond that is found by join or computed:
///
/// - `processDefinitionKey`, `rootProcessInstanceKey`, `tenantId`, `tags`, `businessId` of elements, variables, jobs,
///   incidents and user tasks: `process_instance` by `processInstanceKey`.
/// - `processDefinitionId`, names, versions and tags: `process_definition` by `processDefinitionKey`.
/// - Names of states: columns named `state` and `mark` hold the raw values of the engine's enumerations.
/// - A job's view field `state` is the column `mark`; the column `state` is the job's internal state.
/// - An incident's `state`: 0 is ACTIVE, 1 is RESOLVED.
/// - An element's `type` is the kind as the model names it (`serviceTask`); views show it in upper snake case. The
///   process itself has a row under the instance's key, `type` = `process`, which no view shows.
/// - Lists of strings and headers are JSON texts; a variable's `value` is the text of one JSON value.
/// - Times are milliseconds since 1970.
///
/// `finished_instance` and `store_property` are local to the node, and not replicated. So are the columns of
/// `engine_position` with `Rows` and `Archived` in their names: each node archives at its own pace, so only their sum
/// is the same on all replicas (`StateDigest`).
package final class Schema: Sendable {
    /// The file format's mark (`PRAGMA application_id`): "ThSt".
    package static let applicationID: Int64 = 0x5468_5374

    /// The schema level of files at the first feature level. Each further feature level adds one.
    package static let firstLevel: Int64 = 20

    package let catalogue: Catalogue
    /// The records whose rows are in the state, in the order of their numbers.
    let records: [any Record.Type]
    /// Their tables with all declared columns, in the same order.
    let tables: [RecordSQL]
    /// Of the tables with rows of instances, in the same order.
    let packedLayouts: [PackedLayout]

    package init(_ catalogue: Catalogue) {
        self.catalogue = catalogue
        self.records = catalogue.records.sorted { $0.table.number < $1.table.number }
        self.tables = records.map { Self.sql($0) }
        self.packedLayouts = tables.filter(\.table.owner.isInstance).map { PackedLayout($0.table, $0.columns) }
        for sql in tables { Self.checkAddedColumns(of: sql) }
    }

    private static func checkAddedColumns(of sql: RecordSQL) {
        let levels = sql.columns.map(\.since)
        precondition(levels == levels.sorted(), "Added fields of \(sql.table.name) must come last, the oldest first")
        for column in sql.columns where column.isAdded {
            for index in sql.table.indexes where index.names(column.name) {
                precondition(
                    index.terms.contains(.isPresent(column.name)),
                    "The index \(index.name) needs the condition .isPresent(\"\(column.name)\")"
                )
            }
        }
    }

    /// The highest schema level (`PRAGMA user_version`) that this program reads.
    package var level: Int64 { Self.level(at: catalogue.featureLevel) }

    /// The schema level of files that have the columns of a feature level.
    package static func level(at featureLevel: FeatureLevel) -> Int64 { firstLevel + Int64(featureLevel.rawValue) - 1 }

    /// The feature level whose columns a file of a schema level has.
    package static func featureLevel(at level: Int64) -> FeatureLevel {
        FeatureLevel(UInt32(clamping: max(level - firstLevel, 0) + 1))
    }

    /// Everything a new database needs, one statement each, in order. It starts at the first feature level, like its
    /// group.
    package var statements: [String] {
        SchemaChange.all(for: tables, in: .state, at: .first, stored: StoredSchema()).map(\.sql) + Self.position
            + Self.nodeLocal
    }

    static func sql<Element: Record>(_ record: Element.Type) -> RecordSQL { RecordSQL(record.table, record.columns) }

    private static let position = [
        // One row; id is 1. The digest is that of all rows that are there and of all that were archived.
        """
        CREATE TABLE engine_position(
            id INTEGER PRIMARY KEY CHECK(id = 1),
            appliedIndex INTEGER NOT NULL,
            appliedTerm INTEGER NOT NULL,
            time INTEGER NOT NULL,
            keyCounter INTEGER NOT NULL,
            chain INTEGER NOT NULL,
            voidedIndex INTEGER NOT NULL,
            digestRowsFirst INTEGER NOT NULL,
            digestRowsSecond INTEGER NOT NULL,
            digestArchivedFirst INTEGER NOT NULL,
            digestArchivedSecond INTEGER NOT NULL
        ) STRICT
        """,
        "INSERT INTO engine_position VALUES(1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0)",
    ]

    private static let nodeLocal = [
        // Ended instances whose root has ended as well: what may be moved to the history.
        "CREATE TABLE finished_instance(processInstanceKey INTEGER PRIMARY KEY) STRICT",
        """
        CREATE TABLE store_property(
            name TEXT PRIMARY KEY,
            value INTEGER NOT NULL
        ) STRICT, WITHOUT ROWID
        """,
        "INSERT INTO store_property VALUES('durableAppliedIndex', 0), ('historyStep', 0)",
    ]
}

extension Schema: Hashable {
    package static func == (left: Schema, right: Schema) -> Bool { left.catalogue === right.catalogue }
    package func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(catalogue)) }
}
