import Basics
import HTTPAPI
import JSON
import LakeFeature
import LakeTables
import StateMachine

/// Streams the lake's rows that an event log is made of, as JSON lines. The client groups them by instance, so that an
/// export needs no disk space here, and no memory beyond the keys of its instances.
enum EventLogRoute {
    private static let contentType = "application/x-ndjson"

    static let route = Route(
        .GET,
        "/thalweg/v1/lake/event-log",
        "Read the rows of an event log from the lake",
        needs: .oneOf([.readInstance]),
        audit: .processInstance,
        query: ["processDefinitionId?": .name, "tenantId?": .tenant, "from? to?": .date],
        answers: [.other(contentType)],
        note: "For [`lake export`](../guides/lake.md#export-event-logs)",
        handler: answer
    ).withStrictQuery

    @Sendable
    private static func answer(_ call: Call) async throws -> Response {
        let (processID, tenantID) = (call.queryText("processDefinitionId"), call.queryText("tenantId"))
        if let tenantID {
            let checked = try call.tenantID(named: tenantID)
            try call.authorize { try $0.require(tenant: checked) }
        }
        if let processID { try call.authorize { try $0.require(.readInstance, on: processID) } }
        let period = try Period(call)
        let rows = EventLogRows(call: call, lake: try call.lake(), processID: processID, tenantID: tenantID)
        try await call.flushLake()
        let wait = try call.beginWait()
        var response = Response.events { feed in
            await withTaskExecutorPreference(globalConcurrentExecutor) { await rows.send(period, to: feed) }
            withExtendedLifetime(wait) {}
        }
        response.contentType = contentType
        return response
    }
}

private struct EventLogRows: Sendable {
    private struct Source {
        let table: LakeTable
        /// Those that end in `_at` are times, those in `_key` or `_version` numbers, and the others texts.
        let columns: [String]
        var permission = Permission.readInstance
    }

    private static let common = ["process_instance_key", "process_id", "tenant_id", "ended_at"]
    private static let instances = Source(
        table: .instances,
        columns: ["started_at", "state", "process_version", "business_id", "parent_process_instance_key", "started_by"]
    )
    private static let parts = [
        Source(
            table: .elements,
            columns: ["started_at", "state", "element_instance_key", "element_id", "element_name", "element_type"]
        ),
        Source(
            table: .tasks,
            columns: ["element_instance_key", "assignee", "completed_by"],
            permission: .process("READ_USER_TASK")
        ),
        Source(table: .jobs, columns: ["element_instance_key", "worker"]),
    ]
    private static let pieceBytes = 256 << 10

    let call: Call
    let lake: LakeReader
    let processID: String?
    let tenantID: String?

    /// The status has been sent, so the last line says whether the rows are complete.
    func send(_ period: Period, to feed: FeedWriter) async {
        var last = JSONValue(members: ["isComplete": .bool(true)])
        do {
            var sent: [Permission: Set<Int64>] = [:]
            if let firstStart = try await send(Self.instances, endedIn: period, to: feed, &sent) {
                // Tables are committed one by one. After this, the others have all about the instances that were sent.
                try await call.flushLake()
                var wider = period
                wider.from = firstStart
                for source in Self.parts { _ = try await send(source, endedIn: wider, to: feed, &sent) }
            }
        } catch {
            let detail = (error as? Problem)?.detail ?? "\(error)"
            last = JSONValue(members: ["isComplete": .bool(false), "detail": .string(detail)])
        }
        _ = await feed.send(last.serialized() + [UInt8(ascii: "\n")])
    }

    /// A step has the process that its instance had at the time, which a migration may have changed since. So steps
    /// are chosen by their instance.
    ///
    /// - Parameter sent: the instances that were sent, by what the caller may read of them.
    /// - Returns: the earliest start of the rows that were sent.
    private func send(
        _ source: Source,
        endedIn period: Period,
        to feed: FeedWriter,
        _ sent: inout [Permission: Set<Int64>]
    ) async throws -> Int64? {
        let names = Self.common + source.columns
        let (kinds, startColumn) = (names.map(Kind.init), names.firstIndex(of: "started_at"))
        let access = call.access
        var firstStart: Int64?
        let isChoosing = processID != nil || access?.isAdministrator == false
        let chosen = isChoosing && source.table != .instances ? sent[source.permission, default: []] : nil
        let permissions = isChoosing && chosen == nil ? Set(Self.parts.map(\.permission)) : []
        try await lake.scan(source.table, columns: names, from: period.from, to: period.to) { columns in
            guard await call.isStillAdmitted() else { throw Problem.forbidden("Your permissions have changed") }
            var piece: [UInt8] = []
            for row in 0..<columns[0].count {
                guard let end = columns[3].integer(at: row), period.contains(end / 1_000),
                    let key = columns[0].integer(at: row), let process = columns[1].text(at: row),
                    let tenant = columns[2].text(at: row), tenantID == nil || tenant == tenantID,
                    access?.belongs(to: tenant) != false, chosen?.contains(key) ?? isWanted(process)
                else { continue }
                for permission in permissions where access?.allows(permission, on: process) != false {
                    sent[permission, default: []].insert(key)
                }
                if let startColumn {
                    firstStart = min(firstStart ?? .max, (columns[startColumn].integer(at: row) ?? 0) / 1_000)
                }
                var writer = JSONWriter(capacity: 512)
                writer.beginObject()
                for place in names.indices { kinds[place].write(names[place], columns[place], row, to: &writer) }
                writer.member("table", source.table.rawValue)
                writer.endObject()
                piece += writer.bytes
                piece.append(UInt8(ascii: "\n"))
                guard piece.count >= Self.pieceBytes else { continue }
                guard await feed.send(piece) else { throw CancellationError() }
                piece.removeAll(keepingCapacity: true)
            }
            // The empty line shows the client that the scan is still running, even if nothing matches.
            guard await feed.send(piece + [UInt8(ascii: "\n")]) else { throw CancellationError() }
        }
        return firstStart
    }

    private func isWanted(_ process: String) -> Bool {
        (processID ?? process) == process && call.access?.allows(.readInstance, on: process) != false
    }

    private enum Kind {
        case time, number, text

        init(_ column: String) {
            let isNumber = column.hasSuffix("_key") || column.hasSuffix("_version")
            self = column.hasSuffix("_at") ? .time : isNumber ? .number : .text
        }

        /// Leaves out null.
        func write(_ name: String, _ values: ColumnValues, _ row: Int, to writer: inout JSONWriter) {
            let text: String? =
                switch self {
                case .time: values.integer(at: row).map { DateTime.text($0 / 1_000) }
                case .number: values.integer(at: row).map { String($0) }
                case .text: values.text(at: row)
                }
            if let text { writer.member(name, text) }
        }
    }
}
