import Basics
import Erasure
import Gateway
import HTTPAPI
import InstanceRecords
import Objects
import Records
import StateMachine

enum DutyRoutes {
    private static let path = "/thalweg/v1/duties"

    static let routes: [Route] = [
        Route(
            .POST,
            path,
            "Record a duty to keep a process's instances, one instance, or a collection",
            needs: .cluster(.erase),
            audit: .cluster.action("CREATE"),
            takes: NewDuty.shape,
            gives: ["dutyKey": .key, "tenantId": .text],
            handler: add
        ),
        Route.search(path + "/search", .duty, needs: .cluster(.erase)),
        Route(.DELETE, path + "/{dutyKey}", "Lift a duty to keep", needs: .cluster(.erase)) { call in
            let key = try call.key("dutyKey")
            let row = try await call.existingRow(.duty, key)
            call.note?.set(
                description: ["kind", "name", "reason"].map { row.text($0, of: .duty) }.joined(separator: ", ")
            )
            return try await call.asNode.perform(Command(LiftDuty(key)))
        },
    ]

    @Sendable
    private static func add(_ call: Call) async throws -> Response {
        let new = try call.message(NewDuty.self)
        guard new.reason.utf8.count <= Call.referenceBytes else {
            throw Problem.invalid("'reason' may have \(Call.referenceBytes) bytes. Name the law or the case")
        }
        var duty = DutyRecord.blank
        (duty.kind, duty.name, duty.tenantID) = (new.kind.uppercased(), new.name, new.tenantID ?? defaultTenantID)
        (duty.milliseconds, duty.reason, duty.actor) = (new.milliseconds, new.reason, call.access?.subject)
        try call.authorize { try $0.require(tenant: duty.tenantID) }
        // A misspelt name would protect nothing.
        var (view, field, value) = (View.processDefinition, "processDefinitionId", ViewValue.text(new.name))
        if duty.kind == DutyRecord.Kind.collection.rawValue { (view, field) = (.collection, "name") }
        if duty.kind == DutyRecord.Kind.instance.rawValue {
            let key = try Call.key(new.name, name: "name")
            (view, field, value, duty.name) = (.processInstance, "processInstanceKey", .key(key), key.description)
        }
        let filter = SearchFilter.all([view.equals(field, value), view.equals("tenantId", .text(duty.tenantID))])
        guard try await !call.seeingAll.page(SearchRequest(view: view, filter: filter, limit: 1)).rows.isEmpty else {
            throw Problem.notFound("The tenant '\(duty.tenantID)' has no \(view.noun) \(Problem.quoted(new.name))")
        }
        call.note?.set(description: "\(duty.kind), \(duty.name), \(duty.reason)")
        return try await call.asNode.make(Command(AddDuty(duty)), keyName: "dutyKey")
    }
}
