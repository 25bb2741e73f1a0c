import Basics
import ProcessEngine
import RaftCore
import Records
import ReplicaCore
import TestCatalogue

/// What nodes tell and ask each other where each has only some groups.
extension FuzzTarget {
    static let placementTargets = [placementTable, nodeReport, groupQuery, groupQueryResult]

    private static let nodes = [NodeID(1), NodeID(2), NodeID(7)]

    /// Seeds, and whatever else can be read, must be the same after being written and read again.
    private static func roundTrip<Value: Equatable & Sendable>(
        _ name: String,
        _ what: String,
        _ samples: [Value],
        write: @escaping @Sendable (Value, inout ByteWriter) -> Void,
        read: @escaping @Sendable (inout ByteReader) throws -> Value
    ) -> FuzzTarget {
        let encode = { @Sendable (value: Value) -> [UInt8] in
            var writer = ByteWriter()
            write(value, &writer)
            return writer.bytes
        }
        let decode = { @Sendable (bytes: [UInt8]) -> Value? in
            var reader = ByteReader(bytes)
            return try? read(&reader)
        }
        let seeds = samples.map(encode)
        return FuzzTarget(
            name: name,
            what: what,
            bytesLimit: 1_024,
            seeds: { seeds },
            dictionary: [],
            run: { input in
                guard let value = seeds.firstIndex(of: input).map({ samples[$0] }) ?? decode(input) else { return nil }
                return decode(encode(value)) == value ? nil : "another value after writing and reading"
            }
        )
    }

    private static let placementTable = roundTrip(
        "placement-table",
        "which nodes should have which groups",
        [PlacementTable(voters: [nodes, nodes])],
        write: { table, writer in
            table.counts.write(to: &writer)
            writer.write(table.content)
        },
        read: { try PlacementTable(version: 0, counts: GroupCounts(from: &$0), content: $0.byteArray()) }
    )

    private static let nodeReport = roundTrip(
        "node-report",
        "which groups a node leads",
        [
            NodeReport(
                version: 4,
                visibleGroups: 2,
                led: [GroupReport(2, term: 3, index: 9, members: .init(voters: nodes), lags: [NodeID(7): 5])],
                copies: [CopyProgress(1, bytes: 5, total: 9), CopyProgress(2, bytes: 1, total: nil)]
            )
        ],
        write: { $0.write(to: &$1) },
        read: { try NodeReport(from: &$0) }
    )

    private static let filter = SearchFilter.all([
        .any([.tag("t"), .inside(Key(5))]), .element(field: 1, values: [.text("a")]),
        .noElement(field: 1, values: [.text("b")]), .elementLike(field: 1, pattern: "c*"), .related(.variable, .local),
        .related(.job, .compare(field: 0, .notIn, values: [.integer(3), .null])),
    ])

    private static let groupQuery = roundTrip(
        "group-query",
        "searches for another node",
        [
            GroupQuery.quarantines, .resource(Key(1)), .row(.job, Key(2)),
            .search(SearchRequest(view: .processInstance, filter: filter, position: .before([.integer(1)]))),
            .search(SearchRequest(view: .job, sort: [SearchSort(field: 2, isDescending: true)], limit: 7)),
            .tally(TallyRequest(SearchRequest(view: .processInstance, filter: filter), fields: [1, 11])),
        ],
        write: { $0.write(to: &$1) },
        read: { try GroupQuery(from: &$0, .installed) }
    )

    private static var found: GroupQuery.Result {
        var result = GroupQuery.Result()
        result.page.rows = [ViewRow(values: [.integer(1)] + View.timer.fields.dropFirst().map { .text($0.name) })]
        result.resource = [1, 2]
        return result
    }

    private static let groupQueryResult = roundTrip(
        "group-query-result",
        "what another node has found",
        [found],
        write: { $0.write(to: &$1) },
        read: { try GroupQuery.row(.timer, Key(1)).result(from: &$0) }
    )
}
