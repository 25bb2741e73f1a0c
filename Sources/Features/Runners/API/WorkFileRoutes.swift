import Basics
import Gateway
import HTTPAPI
import InstanceRecords
import Objects
import ObjectsFeature
import Records
import Runners
import StateMachine

/// The files of a run, `work://NAME`. A job's lease opens them, and so does the permission to read the run.
enum WorkFileRoutes {
    private static let ofJob = "/thalweg/v1/jobs/{jobKey}/files/{name}"
    private static let ofRun = "/thalweg/v1/process-instances/{processInstanceKey}/files"
    private static let lease: Shape = ["jobLeaseToken": .name]
    private static let listLimit = 1_000

    static let routes: [Route] = [
        Route(
            .PUT,
            ofJob,
            "Store a file of the job's run",
            needs: RunnerRoutes.holder,
            audit: .job.folded,
            body: .stream,
            takes: .file,
            query: lease.and(ObjectRoutes.origin),
            answers: [.json(ObjectRoutes.item), .json(ObjectRoutes.item, status: 201)]
        ) { try await ObjectRoutes.put($0.asNode, leasedFile($0)) },
        Route(
            .GET,
            ofJob,
            "Get a file of the job's run",
            needs: RunnerRoutes.holder,
            audit: .job.folded,
            query: lease.and(ObjectRoutes.version),
            answers: ObjectRoutes.content
        ) { try await $0.content(of: ObjectRoutes.found($0.asNode, leasedFile($0))) },
        Route(
            .GET,
            ofJob + "/metadata",
            "Get all of such a file but its content",
            needs: RunnerRoutes.holder,
            audit: .job.folded,
            query: lease.and(ObjectRoutes.version),
            gives: ObjectRoutes.item
        ) { try await ObjectRoutes.metadata($0.asNode, leasedFile($0)) },
        Route(
            .DELETE,
            ofJob,
            "Delete a file of the job's run",
            needs: RunnerRoutes.holder,
            audit: .job.folded,
            query: lease.and(ObjectRoutes.version)
        ) { try await ObjectRoutes.delete($0.asNode, leasedFile($0)) },
        Route(
            .GET,
            ofRun,
            "List the files of a run",
            needs: .oneOf([.readInstance]),
            audit: .processInstance,
            gives: WorkFileList.shape,
            note: "The first \(listLimit) by name. The files of a called process belong to its root instance",
            handler: list
        ),
        Route(
            .GET,
            ofRun + "/{name}",
            "Get a file of a run",
            needs: .oneOf([.readInstance]),
            audit: .processInstance,
            answers: ObjectRoutes.content
        ) { try await $0.content(of: $0.asNode.object(readableFile(segment(5, $0), $0))) },
    ]

    private static func segment(_ place: Int, _ call: Call) -> String {
        PercentEncoding.decode(call.request.target.path.utf8.split(separator: UInt8(ascii: "/"))[place])
    }

    private static func leasedFile(_ call: Call) async throws -> ObjectName {
        guard let token = call.queryText("jobLeaseToken") else { throw Problem.invalid("'jobLeaseToken' is required") }
        let claim = try await call.claim(JobLeaseReference(Call.key(segment(3, call), name: "jobKey"), token: token))
        let name = WorkFiles.name(segment(5, call), ofRun: claim.rootInstanceKey, tenantID: claim.tenantID)
        try Problem.checking(name.checkWithinCollection)
        return name
    }

    private static func readableFile(_ name: String, _ call: Call) async throws -> ObjectName {
        let key = try Call.key(segment(3, call), name: "processInstanceKey")
        guard let run = try await call.queries({ try await $0.row(.processInstance, key: key, consistency: $1) }) else {
            throw Problem.notFound("There is no process instance with key \(key)")
        }
        return WorkFiles.name(name, ofRun: key, tenantID: run.text("tenantId", of: .processInstance))
    }

    @Sendable
    private static func list(_ call: Call) async throws -> Response {
        let prefix = try await readableFile("", call)
        let view = View.object
        let name = view.position("name")
        let filter = SearchFilter.all([
            view.equals("tenantId", .text(prefix.tenantID)), view.equals("collection", .text(prefix.collection)),
            view.equals("isLatest", .integer(1)), .compare(field: name, .greater, values: [.text(prefix.name)]),
            // A zero follows the slash in ASCII.
            .compare(field: name, .less, values: [.text(prefix.name.dropLast() + "0")]),
        ])
        let request = SearchRequest(
            view: view,
            filter: filter,
            sort: [SearchSort(field: name, isDescending: false)],
            limit: listLimit + 1
        )
        let rows = try await call.seeingAll.page(request).rows
        let items = rows.prefix(listLimit).map { row in
            let own = String(decoding: row.text("name", of: view).utf8.dropFirst(prefix.name.utf8.count), as: UTF8.self)
            return ListedWorkFile(name: own, size: row.integer("size", of: view) ?? 0)
        }
        return .message(WorkFileList(items: items, hasMore: rows.count > listLimit))
    }
}
