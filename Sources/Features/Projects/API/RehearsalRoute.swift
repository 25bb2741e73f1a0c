import Basics
import EventsFeature
import Gateway
import HTTPAPI
import JSON
import ProcessEngine
import ProcessesFeature
import StateMachine

/// What files would have done to the instances that have finished. The node replays them, because it has their events
/// at hand, and so that the editor and `apply` show the same.
enum RehearsalRoute {
    private static let queue = AnalysisQueue()
    /// For reading events, and for the whole rehearsal.
    private static let patience = (events: Duration.seconds(60), all: Duration.seconds(120))

    private struct Change: Sendable {
        var files: [DeploymentResource] = []
        var tenantID = defaultTenantID
        var variables = JSONObject()
        var count = ChangeRehearsal.defaultCount
    }

    static func route(compile: @escaping DeploymentCompiler) -> Route {
        Route(
            .POST,
            "/thalweg/v1/rehearsals",
            "Replay finished instances against files, without deploying them",
            needs: .oneOf([.deploy]),
            audit: .resource.readOnly,
            body: .multipart,
            takes: [
                "resources": [.file], "tenantId?": .tenant, "variables?": .text,
                "instances?": .integer(in: 1...Int64(ChangeRehearsal.countLimit)),
            ],
            gives: RehearsalSummary.shape,
            note: "`variables` is a JSON object of changed cluster variables. See [rehearsals](projects.md#rehearsals)"
        ) { call in
            var change = try read(call)
            try call.authorize { try $0.require(tenant: change.tenantID) }
            change.files = try await compile(change.files, call).resources
            let outcome = try await call.waiting { [change] () async -> Result<RehearsalSummary, any Error> in
                do { return .success(try await queue.run { try await rehearse(change, call) }) } catch {
                    return .failure(error)
                }
            }
            return .message(try outcome.get())
        }
    }

    private static func rehearse(_ change: Change, _ call: Call) async throws -> RehearsalSummary {
        guard let reader = call.services[EventReader.self] else { throw Problem.unsupported("The event stream") }
        let start = ContinuousClock.now
        let source = NodeHistory(call: call, reader: reader, deadline: start + patience.events)
        do {
            let rehearsal = try await ChangeRehearsal(
                of: change.files,
                variables: change.variables,
                in: change.tenantID,
                from: source
            )
            var lists: [[JSONValue]] = []
            let share = min(change.count, max(1, NodeHistory.rowLimit / max(1, rehearsal.processIDs.count)))
            for id in rehearsal.processIDs {
                lists.append(try await source.finishedInstances(of: id, in: change.tenantID, limit: share))
            }
            return try await rehearsal.run(
                ChangeRehearsal.choose(change.count, from: lists),
                until: start + patience.all
            )
            .summary
        } catch let rejection as Rejection {
            throw Problem.invalid("The files cannot be rehearsed: \(rejection.reason)")
        } catch let error as EventStreamError {
            throw error.problem
        }
    }

    private static func read(_ call: Call) throws -> Change {
        let body = try MultipartBody(call.request.body, contentType: call.request.header("Content-Type"))
        var change = Change()
        for part in body.parts {
            var text: String { String(decoding: call.request.body[part.content], as: UTF8.self) }
            switch part.name {
            case _ where part.filename != nil, "resources":
                change.files.append(try DeploymentRoutes.resource(part, of: body))
            case "tenantId": change.tenantID = try RequestObject.checkedTenantID(text)
            case "variables":
                guard let object = (try? JSONParser.parse(Array(text.utf8)))?.objectValue else {
                    throw Problem.invalid("'variables' must be a JSON object")
                }
                change.variables = object
            case "instances":
                guard let count = Int(text), (1...ChangeRehearsal.countLimit).contains(count) else {
                    throw Problem.invalid("'instances' must be a number from 1 to \(ChangeRehearsal.countLimit)")
                }
                change.count = count
            default:
                throw Problem.invalid(
                    "The part \(Problem.quoted(part.name)) is unknown. Send 'resources', 'tenantId', 'variables' or "
                        + "'instances'"
                )
            }
        }
        let limit = Command.Deploy.resourceLimit
        guard !change.files.isEmpty || !change.variables.isEmpty, change.files.count <= limit else {
            throw Problem.invalid("A rehearsal must have 1 to \(limit) resources, not \(change.files.count)")
        }
        return change
    }
}
