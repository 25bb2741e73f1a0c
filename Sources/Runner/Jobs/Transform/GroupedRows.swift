import Databases
import JSON
import JobKit
import Rows

/// A transform with `group`. It reads its whole source first, and its groups then flow to the target like other rows.
struct GroupedRows {
    /// After its last row.
    let input: RowFlow
    private let grouping: Grouping
    /// The `where` and `map` of the groups.
    private let rules: RowRules
    private let version: Int
    private let attempt: Attempt

    init(
        _ group: JobArguments,
        variables: JSONValue?,
        type: RowType?,
        version: Int,
        _ context: JobContext,
        _ open: () throws -> RowFlow
    ) throws {
        let own = JSONValue(members: [
            "where": group["where"] ?? .null, "map": group["map"] ?? .null, "variables": variables ?? .null,
        ])
        rules = try RowRules(JobArguments(own, path: "with.group"), environment: context.feelEnvironment)
        rules.type = type
        try rules.addFunctions(context)
        self.version = version
        attempt = context.attempt
        grouping = try Grouping(group, store: LookupStore(), context.attempt)
        input = try open()
        try grouping.load(input)
    }

    var columns: [String] { grouping.layout.names }

    /// A group cannot be skipped, because no rejects file could hold it.
    func openFlow() -> RowFlow {
        RowFlow(grouping.source(after: input), rules, version: version, rejects: nil, errorLimit: 0, attempt)
    }

    /// The counts of the source's rows, with the number of groups that were written.
    func position(after groups: RowFlow.Position) -> RowFlow.Position {
        var position = input.position
        position.written = groups.written
        return position
    }
}
