import JSON
import ProcessKit
import Testing

/// Camunda's Java client sends the lists that its caller has not set as empty ones.
@Suite(.timeLimit(.minutes(1))) struct EmptyListTests {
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
}
