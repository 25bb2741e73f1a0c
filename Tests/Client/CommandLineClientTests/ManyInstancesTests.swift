import CommandParsing
import JSON
import Testing

@testable import CommandLineClient
@testable import ProcessesFeature

/// Changes of many instances from the command line.
@Suite struct ManyInstancesTests {
    private func session(_ connection: ServerConnection) -> Session {
        let terminal = Terminal(isOutputTerminal: false, isErrorTerminal: false, reportedWidth: 0) { _ in nil }
        return Session(connection: connection, terminal: terminal, isJSON: true)
    }

    private func options(_ arguments: String...) throws -> ManyInstancesOptions {
        try ManyInstancesOptions.parse(arguments)
    }

    private static let change = ManyInstancesChange(path: "cancellation", result: "cancelled")

    @Test func `a confirmed change is counted, begun and followed to its end`() async throws {
        try await ScriptedServer.with { request in
            switch request.uri {
            case "/v2/process-instances/cancellation?dryRun=true":
                ScriptedAnswer(body: #"{"operationsTotalCount":2,"triedCount":2,"failures":[]}"#)
            case "/v2/process-instances/cancellation": ScriptedAnswer(body: #"{"batchOperationKey":"7"}"#)
            default: ScriptedAnswer(body: #"{"state":"COMPLETED","endDate":"2026","operationsCompletedCount":2}"#)
            }
        } body: { server in
            try await server.connect { connection in
                let options = try self.options("--process", "order", "--yes")
                try await self.session(connection).change(options, Self.change)
            }
            #expect(server.requests.map(\.uri).last == "/v2/batch-operations/7")
            #expect(server.requests.count == 3)
            let body = server.requests[1].json
            #expect(body.member("filter")?.text("processDefinitionId") == "order")
        }
    }

    @Test func `a dry run begins nothing, and failed items fail the command`() async throws {
        try await ScriptedServer.with { request in
            switch request.uri {
            case "/v2/batch-operation-items/search":
                ScriptedAnswer(body: #"{"items":[{"itemKey":"5","errorMessage":"gone"}]}"#)
            case "/v2/batch-operations/7":
                ScriptedAnswer(
                    body: #"{"state":"COMPLETED","endDate":"2026","operationsFailedCount":1,"operationsTotalCount":2}"#
                )
            default: ScriptedAnswer(body: #"{"operationsTotalCount":2,"batchOperationKey":"7","failures":[]}"#)
            }
        } body: { server in
            try await server.connect { connection in
                let session = self.session(connection)
                try await session.change(try self.options("--state", "active"), Self.change, isDryRun: true)
                #expect(server.requests.count == 1)
                let options = try self.options("--state", "active", "--yes")
                let failure = await #expect(throws: ClientFailure.self) {
                    try await session.change(options, Self.change)
                }
                #expect(failure?.message == "1 of 2 process instances could not be cancelled")
            }
        }
    }

    @Test func `one is named as one, and where counting stopped the word to confirm is all`() throws {
        let one = try JSONText.parse(Array(#"{"operationsTotalCount":1,"operationsCompletedCount":1}"#.utf8))
        let many = try JSONText.parse(Array(#"{"operationsTotalCount":10000,"hasMoreTotalItems":true}"#.utf8))

        #expect(BatchText.forecast(one, Self.change) == ["1 process instance will be cancelled"])
        #expect(BatchText.summary(one, Self.change) == "1 process instance cancelled")
        #expect(BatchText.confirmation(one) == "1")
        #expect(BatchText.forecast(many, Self.change) == ["at least 10000 process instances will be cancelled"])
        #expect(BatchText.confirmation(many) == "all")
    }

    @Test func `suspended instances are refused where nothing can be done to them`() throws {
        let options = try self.options("--state", "suspended")

        try options.check([])
        #expect(throws: ValidationError.self) { try options.check([], needsActive: true) }
    }

    @Test func `what would fail is said before anybody confirms`() throws {
        let forecast = try JSONText.parse(
            Array(
                #"{"operationsTotalCount":9,"triedCount":3,"failures":[{"itemKey":"5","errorMessage":"gone"}]}"#.utf8
            )
        )

        #expect(
            BatchText.forecast(forecast, Self.change) == [
                "9 process instances will be cancelled", "1 of the first 3 would fail:", "  5: gone",
            ]
        )
    }
}
