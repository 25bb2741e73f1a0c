import Foundation
import JSON
import ProcessKit
import Testing

/// Decisions and forms through the API and the command line, with permissions and several groups.
@Suite(.timeLimit(.minutes(10))) struct DecisionServerTests {
    @Test func `each role does with decisions and forms what it may`() async throws {
        try await TestServer.withLogin(["--groups", "2"]) { root in
            let developer = try await root.user("developer", in: "roles/developer")
            let reader = try await root.user("reader", in: "roles/reader")
            let clerk = try await root.user("clerk", in: "roles/task-worker")
            let runner = try await root.user("runner", in: "roles/worker:thalweg:transform")
            let files = Locations.decisionFiles
            try await developer.client("deploy", files[0], files[1], files[2])
            let order = #"{"customer":"gold","total":2000}"#

            let overlapping = "\(root.server.folder)/overlapping.dmn"
            try String(contentsOfFile: files[0], encoding: .utf8).replacing("&lt; 1000", with: "-")
                .write(toFile: overlapping, atomically: true, encoding: .utf8)
            let shown = try await developer.client("decide", "price", "--variables", order)
            #expect(shown.contains("rule 1  percent = 15  (gold-large)") && shown.contains("result  1700"), "\(shown)")
            let evaluation = #"{"decisionDefinitionId":"price"}"#
            #expect(try await reader.status("POST", "/v2/decision-definitions/evaluation", evaluation) == 403)

            let decision = try #require(try await runner.search("decision-definitions").first)
            let key = decision.text("decisionDefinitionKey")
            #expect(try await runner.status("GET", "/v2/decision-definitions/\(key)/xml") == 200)
            #expect(try await clerk.status("GET", "/v2/decision-definitions/\(key)/xml") == 403)
            #expect(
                try await reader.call("GET", "/thalweg/v1/decisions/\(key)")["table"]["rules"].arrayValue?.count == 3
            )

            let process = try #require(try await reader.search("process-definitions").first)
            let startForm = "/v2/process-definitions/\(process.text("processDefinitionKey"))/form"
            #expect(try await clerk.status("GET", startForm) == 403)
            try await root.grant("clerk", "PROCESS_DEFINITION", "decided", "CREATE_PROCESS_INSTANCE")
            #expect(try await clerk.call("GET", startForm).text("formId") == "check-quote")
            try await clerk.call(
                "POST",
                "/v2/process-instances",
                #"{"processDefinitionId":"decided","variables":\#(order)}"#
            )
            let task = try #require(try await clerk.search("user-tasks").first)
            let form = try await clerk.call("GET", "/v2/user-tasks/\(task.text("userTaskKey"))/form").text("formKey")
            #expect(try await clerk.status("GET", "/v2/forms/\(form)") == 403)
            #expect(try await reader.search("decision-instances").count == 4)
            #expect(try await reader.search("resources") == [])

            // The instance that waits at the task still needs the form.
            for key in [form, decision.text("decisionRequirementsKey")] {
                #expect(try await reader.status("POST", "/v2/resources/\(key)/deletion") == 403)
                try await developer.client("delete", key, "--accept", "running-callers")
            }
            #expect(try await reader.search("decision-definitions") == [])
            #expect(try await reader.status("GET", "/v2/forms/\(form)") == 404)
            #expect(try await clerk.status("GET", startForm) == 404)
            let warned = try await developer.client("deploy", overlapping, "--json")
            #expect(["warnings", "gold-large", "gold-small"].allSatisfy { warned.contains($0) }, "\(warned)")
        }
    }
}
