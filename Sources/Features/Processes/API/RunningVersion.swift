import Gateway
package import HTTPAPI
package import ProcessEngine

/// A version of a process that has running instances. It may be private, so that no search for definitions finds it.
package struct RunningVersion: Sendable {
    package let key: Key
    package let processID: String
    package let version: Int64
    package let count: Int64
    package let firstInstance: Key

    package var title: String {
        version < 0 ? "a private version of '\(processID)'" : "'\(processID)' version \(version)"
    }
    package var instances: String { count == 1 ? "1 running instance" : "\(count) running instances" }
}

extension Call {
    package static var isRunningInstance: SearchFilter {
        .compare(field: View.processInstance.position("state"), .in, values: [.text("ACTIVE"), .text("SUSPENDED")])
    }

    /// In the order of their keys. It checks no permission.
    ///
    /// - Parameter filters: for `View.processInstance`.
    package func runningVersions(tenantID: String, where filters: [SearchFilter] = []) async throws -> [RunningVersion]
    {
        let view = View.processInstance
        let filter = SearchFilter.all([view.equals("tenantId", .text(tenantID)), Self.isRunningInstance] + filters)
        let fields = ["processDefinitionKey", "processDefinitionId", "processDefinitionVersion"].map(view.position)
        let request = TallyRequest(SearchRequest(view: view, filter: filter), fields: fields)
        let page = try await seeingAll.queries { queries, _ in
            try await queries.tally(request, consistency: .linearizable)
        }
        return page.rows.compactMap { row -> RunningVersion? in
            guard case .integer(let first) = row.values[0], case .integer(let count) = row.values[1],
                case .integer(let key) = row.values[2], case .text(let id) = row.values[3],
                case .integer(let version) = row.values[4]
            else { return nil }
            return RunningVersion(
                key: Key(key),
                processID: id,
                version: version,
                count: count,
                firstInstance: Key(first)
            )
        }
        .sorted { $0.key < $1.key }
    }

    /// Like "3 running instances of 'order' version 2 (such as 2251799813685252)".
    package func describe(_ running: RunningVersion) -> String {
        let text = "\(running.instances) of \(running.title)"
        guard access?.allows(.readInstance, on: running.processID) ?? true else { return text }
        return text + " (\(running.count == 1 ? "" : "such as ")\(running.firstInstance))"
    }
}
