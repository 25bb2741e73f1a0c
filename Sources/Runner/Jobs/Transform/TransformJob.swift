import Databases
import JSON
import JSONSchema
import JobKit
import JobSchema
import Rows

/// `thalweg:transform`.
struct TransformJob {
    enum Destination {
        /// Also a text or a list in the result.
        case file
        case table, http

        private static let names: [Destination: [String]] = [
            .file: ["file", "overwrite", "keepSheets", "xsd"] + RowFormat.writingArguments.map(\.name),
            .table: [
                "connection", "table", "key", "onSeveral", "replace", "deletes", "maxDeletePercent", "atomic",
                "batchSize",
            ],
            .http: ["connection", "url", "method", "headers", "items", "batchSize", "refused"],
        ]

        init(_ to: JobArguments?, _ attempt: Attempt) throws {
            let connection = try to?.text("connection").map(attempt.connection(named:))
            let isTable = to?["table"] != nil || connection.map(Database.accepts) == true
            self = isTable ? .table : connection != nil || to?["url"] != nil ? .http : .file
            try to?.allowOnly(Self.names[self] ?? [])
        }
    }

    private let with: JobArguments
    private let rules: RowRules
    private let decisionVersion: Int?
    private let type: TypeSchema?
    private let context: JobContext

    private var files: JobFiles { context.files }
    private var attempt: Attempt { context.attempt }

    init(_ with: JobArguments, _ context: JobContext, decision: DeployedDecision? = nil, type: TypeSchema? = nil) throws
    {
        if with["expression"] != nil { try with.allowOnly(["expression", "variables"]) }
        let compiled = try decision?.compile()
        rules = try RowRules(
            with,
            environment: context.feelEnvironment,
            decision: compiled.map { RowDecision($0, in: $1) }
        )
        (self.with, self.context, decisionVersion, self.type) = (with, context, decision?.version, type)
        let lookups = try with.object("lookup")
        for name in lookups?.members.map(\.key) ?? [] {
            if let arguments = try lookups?.object(name) { try rules.add(load(arguments, named: name)) }
        }
        try rules.addFunctions(context)
    }

    /// - Parameter checkpoint: for a table or HTTP.
    func run(from checkpoint: (value: JSONValue, jobName: String)? = nil) throws -> JSONValue {
        guard with["expression"] == nil else { return try evaluate() }
        let to = try with.object("to")
        let overwrite = try to.map(Overwrite.init) ?? .replace
        guard try to?["replace"] == nil && to?.flag("deletes") != true || with.word("onError") == "fail" else {
            let name = to?["replace"] == nil ? "deletes" : "replace"
            throw JobFailure.invalid("With 'with.to.\(name)', a skipped row would be deleted. Remove onError: skip")
        }
        let grouped = try with.object("group").map(loadGroups)
        func openFlow() throws -> RowFlow { try grouped?.openFlow() ?? self.openFlow() }
        var result = JSONObject()
        var end: RowFlow.Position
        let flow: RowFlow?
        if let dryRun = attempt.dryRun, let to, try Destination(to, attempt) != .file {
            let read = try openFlow()
            (end, result) = try Self.preview(read, to: to, in: dryRun, context)
            flow = read
        } else if let to, let checkpoint, try Destination(to, attempt) == .table {
            let load = try TableLoad(to, context, name: checkpoint.jobName)
            (end, flow) = try load.run(hasRejects: with["rejects"] != nil && grouped == nil, openFlow)
            result = load.counts
        } else if let to, let checkpoint {
            let sender = try BatchSender(to, variables: with["variables"], context)
            let sent = try sender.run(from: checkpoint.value, openFlow)
            (end, flow) = (sent.position, sent)
        } else {
            let written = try openFlow()
            let target = try openTarget(to)
            if written.readsXML { target.expectXML() }
            let add = try Self.previewing(target.add, to: to, context)
            while try written.next(add) {}
            if overwrite == .replace, let path = try to?.text("file") {
                try spare(path, from: grouped?.input ?? written)
            }
            let query = written.source.reader as? QueryReader
            result = try target.finish(overwrite) { written.columns(ofSource: grouped?.columns ?? query?.columns) }
            if query != nil, let rows = result["rows"] {
                result.set("rows", rows.keepingDigits)
            }
            (end, flow) = (written.position, written)
        }
        if let grouped { end = grouped.position(after: end) }
        for count in end.counts.members { result.set(count.key, count.value) }
        if !rules.lookups.isEmpty { result.set("unmatched", .count(end.unmatched)) }
        if let decisionVersion { result.set("decisionVersion", .count(decisionVersion)) }
        if let version = type?.name?.version { result.set("typeVersion", .count(Int(version))) }
        // Last, because it may replace the source, which a retry would need.
        if let rejects = (grouped?.input ?? flow)?.rejects {
            result.set("rejects", try rejects.finish())
        }
        return .object(result)
    }

    /// A file of no bytes is valid in a format without a header, but it is also what a failed transfer leaves.
    private func spare(_ target: String, from flow: RowFlow) throws {
        if flow.source.position == 0, try files.exists(target) { try flow.warnIfEmpty() }
    }

    private func openFlow() throws -> RowFlow {
        // An earlier flow of this attempt has counted the same rows.
        attempt.forgetCount()
        let skips = try with.word("onError") == "skip"
        guard skips || with["rejects"] == nil else { throw JobFailure.invalid("'with.rejects' needs onError: skip") }
        let errorLimit = skips ? try with.integer("maxErrors") ?? .max : 0
        let source = try openSource(of: with, named: "with", for: rules)
        let rejects = try openRejects(for: source, beside: with.object("to"))
        if with["group"] == nil { rules.type = try rowType() }
        return RowFlow(source, rules, version: version, rejects: rejects, errorLimit: errorLimit, attempt)
    }

    private var version: Int { (decisionVersion ?? 0) + Int(type?.name?.version ?? 0) * 1_000_000 }

    private func rowType() throws -> RowType? { try type.map { RowType($0, readsText: try readsText()) } }

    private func loadGroups(_ group: JobArguments) throws -> GroupedRows {
        try GroupedRows(group, variables: with["variables"], type: rowType(), version: version, context, openFlow)
    }

    /// Reads all rows of a lookup. One that is bad fails the job, since skipping it would change other rows.
    private func load(_ arguments: JobArguments, named name: String) throws -> Lookup {
        do {
            let own = try RowRules(arguments, environment: context.feelEnvironment)
            let source = try openSource(of: arguments, named: "with.lookup.\(name)", for: own)
            source.isLookup = true
            let lookup = try Lookup(name, arguments, store: LookupStore())
            let flow = RowFlow(source, own, version: nil, rejects: nil, errorLimit: 0, attempt)
            try lookup.load(flow, columns: (source.reader as? QueryReader)?.columns, view: own.view)
            return lookup
        } catch let failure as JobFailure where failure != .stopped {
            throw JobFailure(failure.code, "lookup \(quoted(name)): \(failure.text)", isFinal: failure.isFinal)
        }
    }

    /// Whether the source is in a format without numbers and booleans.
    private func readsText() throws -> Bool {
        guard let from = try with.object("from"), from["file"] != nil || from["text"] != nil else { return false }
        return try RowFormat(from, path: from.text("file").map { try ObjectPath($0)?.plain ?? $0 }).isAllText
    }

    private func evaluate() throws -> JSONValue {
        let nothing = Row()
        nothing.set(.null)
        rules.warn(in: attempt, countsRows: false)
        let result: JSONValue
        do {
            result = try rules.apply(to: nothing, index: 1) { attempt.note($0) }?.json ?? .null
        } catch {
            try rules.checkFunctions()
            throw JobFailure(error.code, error.text, isFinal: true)
        }
        try attempt.checkWarnings()
        return result
    }

    /// - Parameter owner: the job's arguments, or those of a lookup.
    private func openSource(of owner: JobArguments, named path: String, for rules: RowRules) throws -> RowSource {
        let source = try openSource(of: owner, named: path, rules.schema).following(rules.schema)
        try source.expect(rules.schema, isStrict: source.reader is QueryReader)
        source.checkColumns(attempt)
        rules.view = (source.reader as? QueryReader)?.view
        if !(source.reader is QueryReader) { rules.allowAbsentMembers(in: source) }
        return source
    }

    private func openSource(of owner: JobArguments, named path: String, _ schema: RowSchema) throws -> RowSource {
        let kinds = ["file", "text", "rows", "query"]
        guard let from = try owner.object("from"), kinds.count(where: { from[$0] != nil }) == 1 else {
            throw JobFailure.invalid("'\(path).from' must have exactly one of 'file', 'text', 'rows' and 'query'")
        }
        guard from["xsd"] == nil || from["query"] == nil && from["rows"] == nil else { throw Self.xsdWithoutXML }
        if from["query"] != nil {
            let isLoaded = try Destination(with.object("to"), attempt) == .table
            return RowSource(try QueryReader(from, isLoaded: isLoaded, context), trims: try from.flag("trim"))
        }
        guard from["connection"] == nil, from["parameters"] == nil else {
            throw JobFailure.invalid("'connection' and 'parameters' in '\(path).from' need a 'query'")
        }
        if let rows = try from.list("rows") { return RowSource(rows: rows, trims: try from.flag("trim")) }
        let format = try RowFormat(from, path: from.text("file").map { try ObjectPath($0)?.plain ?? $0 })
        let xsd = try schemaCheck(of: from, format)
        if let text = try from.text("text") {
            try xsd?.check(text: text)
            return try RowSource(text: text, format, schema)
        }
        let file = try files.source(from.required("file"))
        try xsd?.check(TextInput(file, encoding: from.text("encoding"), attempt), named: file.name)
        return try RowSource(file, format, schema, attempt)
    }

    private func schemaCheck(of side: JobArguments, _ format: RowFormat) throws -> XMLSchemaCheck? {
        guard let path = try side.text("xsd") else { return nil }
        guard format.isXML else { throw Self.xsdWithoutXML }
        return try XMLSchemaCheck(path, files)
    }

    private static let xsdWithoutXML = JobFailure.invalid("'xsd' is for the format xml. Remove it")

    private func openTarget(_ to: JobArguments?) throws -> RowTarget {
        guard let to else { return RowTarget() }
        let path = try to.text("file")
        let format = try RowFormat(to, path: path)
        let formats = try ColumnFormats(to, for: format, context)
        let xsd = try schemaCheck(of: to, format)
        let draft = try path.map { try files.target($0) }
        let sheets = try SheetPlan(to, format, replacing: draft, context)
        let target = try RowTarget(format, to: draft, formats: formats, sheets: sheets)
        target.xsd = xsd
        return target
    }

    private func openRejects(for source: RowSource, beside to: JobArguments?) throws -> Rejects? {
        guard let path = try with.text("rejects") else { return nil }
        let other = try to?.text("file").map(files.plain)
        guard try other != files.plain(path) else {
            throw JobFailure.invalid("'with.rejects' and 'with.to.file' must be different files")
        }
        return try Rejects(path, for: source, files, attempt)
    }
}
