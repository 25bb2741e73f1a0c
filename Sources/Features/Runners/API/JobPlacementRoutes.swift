import Basics
import HTTPAPI
import JSON
import ProcessEngine
import Records
import Runners
import StateMachine

/// Which runner does a job, and on which disks local folders are used.
enum JobPlacementRoutes {
    private static let textBytes = 64 << 10

    static let routes: [Route] = [
        Route(
            .POST,
            "/thalweg/v1/runners/profile",
            "Report a runner's address, job types and disks",
            needs: RunnerRoutes.holder,
            audit: .job.readOnly,
            takes: RunnerProfileRequest.shape,
            note: "For runners",
            handler: report
        ),
        Route(
            .GET,
            "/thalweg/v1/disks/{id}/stamps",
            "List what runners have last written to a disk, to tell it from a copy",
            needs: RunnerRoutes.holder,
            audit: .job.readOnly,
            gives: ItemList<ListedDiskStamp>.shape,
            note: "For runners",
            handler: stamps
        ),
        Route(
            .POST,
            "/thalweg/v1/jobs/{jobKey}/placement",
            "Ask which runner is to do a job",
            needs: RunnerRoutes.holder,
            audit: .job.folded,
            takes: ["jobLeaseToken address": .name, "paths?": [.text], "isDeclined? hasDroppedFile?": .boolean],
            gives: [
                "verdict": .words(["RUN", "FORWARD", "CHECK", "AWAY", "REFUSED"]),
                "address? notes? path? reason?": .text,
                "moves?": [["folder formerHost? homeHost?": .text, "age?": .integer]],
            ],
            note: "For runners",
            handler: place
        ),
        Route(
            .POST,
            "/thalweg/v1/jobs/{jobKey}/forwarding",
            "Pass a job on to the runners at an address",
            needs: RunnerRoutes.holder,
            audit: .job.folded,
            takes: JobForwardingRequest.shape,
            note: "For runners. It uses no retry",
            handler: forward
        ),
        Route.search(
            "/thalweg/v1/folder-bindings/search",
            .folderBinding,
            needs: .login,
            audit: .cluster,
            note: "Homes have the `runKey` 0. Needs `READ` on `SYSTEM`"
        ),
        Route(
            .POST,
            "/thalweg/v1/runners/{name}/home",
            "Make a runner's folders the homes",
            needs: .cluster(.updateSystem),
            audit: .cluster.action("UPDATE"),
            takes: RunnerHomeRequest.shape
        ) { call in
            let runner = PercentEncoding.decode(call.parameter.utf8)
            let folder = try call.message(RunnerHomeRequest.self).folder
            return try await call.perform(Command(MoveHomes(to: runner, folder: folder)))
        },
    ]

    @Sendable
    private static func report(_ call: Call) async throws -> Response {
        let body = try call.message(RunnerProfileRequest.self)
        guard body.profile.count <= textBytes else {
            throw Problem.invalid("'profile' must have at most \(textBytes) bytes")
        }
        // The same tenants as in its activations.
        let tenantIDs = body.tenantID.map { [$0] } ?? call.access?.tenants ?? [defaultTenantID]
        for tenantID in tenantIDs { try call.authorize { try $0.require(tenant: tenantID) } }
        let command = ReportProfile(
            try limited(body.profile, by: call.access),
            tenantIDs: tenantIDs.sorted(),
            isEnding: body.isEnding
        )
        return try await call.asNode.perform(Command(command))
    }

    @Sendable
    private static func stamps(_ call: Call) async throws -> Response {
        let disk = PercentEncoding.decode(call.parameter.utf8)
        var items: [ListedDiskStamp] = []
        // Whoever knows a disk's random id has read it there.
        try await call.seeingAll.forEachRow(of: .runnerProfile, .all([])) { row in
            items += RunnerProfile.stamps(on: disk, of: row, now: SystemClock.now).map {
                ListedDiskStamp(stamp: $0.name, isRunning: $0.isRunning)
            }
        }
        return .message(ItemList(items))
    }

    /// Without the job types that the caller may not activate. Jobs that were forwarded to it would wait for ever.
    private static func limited(_ profile: [UInt8], by access: Access?) throws -> [UInt8] {
        guard let access, access.resources(.updateInstance) == [],
            var object = try JSONParser.parse(profile).objectValue
        else { return profile }
        let types = object["types"]?.arrayValue ?? []
        object.set("types", .array(types.filter { access.allows(.work, on: $0.stringValue ?? "") }))
        return JSONValue.object(object).serialized()
    }

    @Sendable
    private static func place(_ call: Call) async throws -> Response {
        let body = try call.object()
        let address = try body.requiredString("address")
        let paths = try body.strings("paths") ?? []
        guard let job = try await call.submitFurther(Command(ShowSituation(call.lease(in: body)))).as(JobSituation.self)
        else { throw Call.unexpectedAnswer(ShowSituation.name) }
        call.note?.set(tenantID: job.tenantID)
        var command = PlaceJob(job, on: address, paths: paths)
        command.isDeclined = try body.bool("isDeclined") ?? false
        command.hasDroppedFile = try body.bool("hasDroppedFile")
        guard let placement = try await call.asNode.submitFurther(Command(command)).as(JobPlacement.self) else {
            throw Call.unexpectedAnswer(PlaceJob.name)
        }
        return .json(try JSONParser.parse(placement.json))
    }

    @Sendable
    private static func forward(_ call: Call) async throws -> Response {
        let body = try call.message(JobForwardingRequest.self)
        guard body.address.utf8.count <= 64, body.notes?.utf8.count ?? 0 <= textBytes else {
            throw Problem.invalid("'address' must have at most 64 bytes, and 'notes' at most \(textBytes)")
        }
        let command = ForwardJob(try call.key("jobKey"), lease: body.leaseToken, to: body.address, notes: body.notes)
        return try await call.perform(Command(command))
    }
}
