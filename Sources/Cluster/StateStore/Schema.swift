import Records
package import StateMachine

/// The tables of a group's state database.
///
/// Most follow from the declarations of the modules' records (`Catalogue`). A column that a view shows
/// (`View.fields`) has the view's name; what a view shows beyond that is found by join or computed:
///
/// - `processDefinitionKey`, `rootProcessInstanceKey`, `tenantId`, `tags`, `businessId` of elements, variables, jobs,
///   incidents and user tasks: `process_instance` by `processInstanceKey`.
/// - `processDefinitionId`, names, versions and tags: `process_definition` by `processDefinitionKey`.
/// - Words for states: columns named `state` and `mark` hold the raw values of the engine's enumerations.
/// - A job's view field `state` is the column `mark`; the column `state` is where the job stands.
/// - An incident's `state`: 0 is ACTIVE, 1 is RESOLVED.
/// - An element's `type` is the kind as the model names it (`serviceTask`); views show it in upper snake case. The
///   process itself has a row under the instance's key, `type` = `process`, which no view shows.
/// - Lists of strings and headers are JSON texts; a variable's `value` is the text of one JSON value.
/// - Times are milliseconds since 1970.
///
/// `finished_instance` and `store_property` belong to the node alone: they are no part of what replicas have in common.
/// So do the columns of `engine_position` with `Rows` and `Archived` in their names: what is archived when is up to
/// the node, only their sum is common (`StateDigest`).
package final class Schema: Sendable {
    /// The file format's mark (`PRAGMA application_id`): "ThSt".
    package static let applicationID: Int64 = 0x5468_5374

    package let catalogue: Catalogue
    /// The level written into a new database (`PRAGMA user_version`).
    package let level: Int64 = 20
    /// The records whose rows are in the state, in the order of their numbers.
    let records: [any Record.Type]
    /// Of the tables with rows of instances, in the same order.
    let packedLayouts: [PackedLayout]

    package init(_ catalogue: Catalogue) {
        self.catalogue = catalogue
        self.records = catalogue.records.sorted { $0.table.number < $1.table.number }
        self.packedLayouts = records.filter { $0.table.owner.isInstance }.map { PackedLayout($0.table, $0.columns) }
    }

    /// Everything a new database needs, one statement each, in order.
    package var statements: [String] { records.flatMap { Self.sql($0).creation } + Self.position + Self.nodeLocal }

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
