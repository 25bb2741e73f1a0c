import JSON
import JobKit
import JobSchema

/// The arguments of a `sync` job, checked against each other.
struct Definition: Sendable {
    enum Mode: String { case full, watermark, changes }
    enum Action: String { case run, status, verify, retry, repair, remove }
    enum Drift: String { case fail, ignore, add }
    enum Conflicts: String { case manual, source, target, newer }

    struct Table: Sendable {
        let names: Sides<String>
        let key: [String]?
        /// Empty for all columns.
        let columns: [Sides<String>]
        let filter: String?
        /// Without columns, a foreign key names them.
        let follows: [(table: String, columns: [String]?)]
        /// Target columns and their expressions.
        let map: [(name: String, value: String)]
        let generatedKey: String?
        let match: [String]
        let references: [(name: String, value: String)]
        let watermark: String?

        /// How the state and the results call it.
        var id: String { names.source == names.target ? names.source : "\(names.source)>\(names.target)" }
    }

    static let nameLimit = 100
    static let tableNameLimit = 128
    private static let tableLimit = 100

    let name: String
    /// Shared by all attempts at this job, and by no other.
    let job: String
    /// How the source knows this sync. It may feed several targets under one name.
    let owner: String
    let databases: Sides<Database>
    let tables: [Table]
    let action: Action
    let mode: Mode
    let lag: Duration
    let compareEvery: Duration
    let zeroDatesAsNull: Bool
    let deletes: Bool
    let maxDeletePercent: Int
    let maxQuarantined: Int
    let drift: Drift
    let isTwoWay: Bool
    let conflicts: Conflicts
    let batchSize: Int
    let only: JSONObject?

    var attempt: Attempt { databases.target.attempt }
    /// One session then serves both sides, because SQLite has a single writer.
    var isOneDatabase: Bool { databases.source.connection == databases.target.connection }
    var writtenSides: [Side] { isTwoWay ? Side.allCases : [.target] }
    /// The sides whose changes are recorded by triggers.
    var capturedSides: [Side] { isTwoWay ? Side.allCases : mode == .changes ? [.source] : [] }

    init(_ with: JobArguments, job: String, _ context: JobContext) throws {
        self.job = job
        guard let from = try with.object("from"), let to = try with.object("to") else {
            throw JobFailure.invalid("'with.from' and 'with.to' are required")
        }
        databases = Sides(
            source: try Database(in: from, context).copyingRows,
            target: try Database(in: to, context).copyingRows
        )
        if let list = try with.objects("tables") {
            guard from["table"] == nil, to["table"] == nil, SyncJob.perTable.allSatisfy({ with[$0.name] == nil }) else {
                throw JobFailure.invalid("With 'tables', a table's name, key and columns belong in its entry")
            }
            tables = try list.map { try Table($0, from: $0.required("from"), to: $0.text("to")) }
            name = try with.required("name")
        } else {
            let table = try Table(with, from: from.required("table"), to: to.required("table"))
            let connection = try from.required("connection")
            tables = [table]
            name = try with.text("name") ?? "\(connection).\(table.names.source) to \(table.names.target)"
        }
        owner = "\(name) in \(try to.required("connection"))"
        let action = try Action(rawValue: with.word("action")) ?? .run
        let isDry = try with.flag("dryRun") || context.attempt.dryRun != nil
        self.action = isDry && action != .status ? .verify : action
        let isTwoWay = try with.flag("twoWay")
        self.isTwoWay = isTwoWay
        mode = try with.text("mode").flatMap(Mode.init) ?? (isTwoWay ? .changes : .full)
        lag = try with.duration("lag") ?? .zero
        compareEvery = try with.duration("compareEvery") ?? .zero
        zeroDatesAsNull = try with.flag("zeroDatesAsNull")
        deletes = try with.flag("deletes")
        maxDeletePercent = try with.requiredInteger("maxDeletePercent")
        maxQuarantined = try with.requiredInteger("maxQuarantined")
        drift = try Drift(rawValue: with.word("drift")) ?? .fail
        conflicts = try Conflicts(rawValue: with.word("conflicts")) ?? .manual
        batchSize = try with.requiredInteger("batchSize")
        only = with["only"]?.objectValue
        guard with["only"] == nil || action == .retry && only?["key"]?.objectValue?.isEmpty == false else {
            throw JobFailure.invalid("'only' needs 'action: retry' and a key, like {key: {id: 7}}")
        }
        if let problem { throw JobFailure.invalid(problem) }
    }

    private var problem: String? {
        if !(1...Self.nameLimit).contains(name.unicodeScalars.count) {
            return "The name of a sync must have 1 to \(Self.nameLimit) characters. Set a shorter 'name'"
        }
        if !(1...Self.tableLimit).contains(tables.count) { return "'tables' must have 1 to \(Self.tableLimit) entries" }
        if Set(tables.map(\.names.source)).count < tables.count {
            return "A source table is listed twice. Use a second sync for the other target table"
        }
        if isTwoWay, mode != .changes { return "A two-way sync needs 'mode: changes'" }
        for table in tables {
            if table.id.unicodeScalars.count > Self.tableNameLimit {
                return "The names in \(quoted(table.id)) have more than \(Self.tableNameLimit) characters"
            }
            if isOneDatabase, table.names.source == table.names.target {
                return "The table \(quoted(table.id)) is both the source and the target"
            }
            if table.watermark == nil, mode == .watermark || conflicts == .newer {
                return "Set 'watermark' to a column of \(quoted(table.names.source)) that grows with every change"
            }
            if table.watermark != nil, mode != .watermark, !isTwoWay { return "'watermark' needs 'mode: watermark'" }
            if isTwoWay, table.filter != nil || !table.map.isEmpty {
                return "A two-way sync cannot have 'where' or 'map', because they have no way back"
            }
            if isTwoWay, !table.follows.isEmpty { return "A two-way sync cannot have 'follows'" }
            if table.generatedKey == nil, !table.match.isEmpty { return "'match' needs 'generatedKey'" }
        }
        return nil
    }
}

extension Definition.Table {
    fileprivate init(_ with: JobArguments, from: String, to: String?) throws {
        names = Sides(source: from, target: to ?? from)
        key = try with.texts("key")
        columns = try with.pairs("columns").map { Sides(source: $0.value, target: $0.name) }
        (filter, map) = (try with.text("where"), try with.pairs("map"))
        follows = try (with.objects("follows") ?? []).map { (try $0.required("table"), try $0.texts("columns")) }
        generatedKey = try with.text("generatedKey")
        match = try with.texts("match") ?? []
        references = try with.pairs("references")
        watermark = try with.text("watermark")
    }
}
