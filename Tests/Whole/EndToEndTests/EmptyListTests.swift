import JSON
import ProcessKit
import Testing

/// Camunda's Java client sends the lists that its caller has not set as empty ones.
@Suite(.timeLimit(.minutes(10))) struct EmptyListTests {
    @Test func `searches of authorizations and of objects leave out empty lists`() async throws {
        try await TestServer.withLogin { root in
            _ = try await root.user("ada")
            try await root.grant("ada", "AUDIT_LOG", "*", "READ")
            try await root.client("objects", "configure", "c", "--index", "rank")
            try await root.call("PUT", "/thalweg/v1/objects/c/one", #"{"rank":1}"#)
            func objects(_ condition: String) async throws -> Int {
                let body = #"{"filter":{"rank":\#(condition)}}"#
                return try await root.call("POST", "/thalweg/v1/collections/c/search", body).items.count
            }

            let filter = #"{"ownerId":"ada","resourceIds":[],"resourcePropertyNames":[]}"#
            #expect(try await root.search("authorizations", filter).count == 1)
            #expect(try await objects(#"{"$eq":1,"$in":[],"$notIn":[]}"#) == 1)
            #expect(try await objects(#"{"$in":[]}"#) == 0)
        }
    }

    @Test func `an empty list never widens a batch operation`() async throws {
        try await TestServer.with { server in
            try await server.start()
            try await server.deploy(Locations.example("one-task"))
            let key = try await server.create("one-task")
            func cancelled(by filter: String) async throws -> Int64? {
                let batch = try await server.call(
                    .post("/v2/process-instances/cancellation", #"{"filter":\#(filter)}"#)
                )
                let path = "/v2/batch-operations/\(batch.text("batchOperationKey"))"
                return try await eventually("the end of the batch") {
                    let shown = try await server.call(.get(path))
                    return shown.text("state") == "COMPLETED" ? shown["operationsTotalCount"].int64Value : nil
                }
            }

            #expect(try await cancelled(by: #"{"$or":[]}"#) == 0)
            #expect(try await cancelled(by: #"{"processDefinitionId":"one-task","$or":[]}"#) == 0)
            #expect(try await cancelled(by: #"{"processInstanceKey":{"$in":[],"$neq":"7"}}"#) == 0)
            #expect(try await server.instanceState(key) == "ACTIVE")
            #expect(try await cancelled(by: #"{"processDefinitionId":"one-task"}"#) == 1)
        }
    }
}
