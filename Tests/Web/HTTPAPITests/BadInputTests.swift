import Basics
import ProcessEngine
import Testing

@testable import HTTPAPI

struct BadInput: Sendable, CustomTestStringConvertible {
    var method = "POST"
    var path: String
    var body: String?
    /// What the detail must contain.
    var detail: String
    var status = 400

    init(_ method: String = "POST", _ path: String, _ body: String?, _ detail: String, status: Int = 400) {
        self.method = method
        self.path = path
        self.body = body
        self.detail = detail
        self.status = status
    }

    var testDescription: String { "\(self.method) \(self.path) \(self.body?.prefix(60) ?? "")" }
}

private let create = "/v2/process-instances"
private let modify = "/v2/process-instances/7/modification"
private let migrate = "/v2/process-instances/7/migration"
private let activate = "/v2/jobs/activation"

private let inputs: [BadInput] = [
    // Syntax
    BadInput("POST", create, "", "Expected a value"),
    BadInput("POST", create, "{\n \"a\":}", "line 2, column 6"),
    BadInput("POST", create, "[]", "must be an object"),
    BadInput("POST", create, #"{"processDefinitionId":"a","processDefinitionId":"b"}"#, "same key twice"),
    BadInput("POST", create, "{\"processDefinitionId\":\"\u{1}\"}", "malformed"),
    // Properties
    BadInput("POST", create, #"{"processDefinitonId":"a"}"#, "Unknown field 'processDefinitonId'"),
    BadInput("POST", create, "{}", "has neither"),
    BadInput("POST", create, #"{"processDefinitionId":"a","processDefinitionKey":"1"}"#, "has both"),
    BadInput("POST", create, #"{"processDefinitionId":1}"#, "'processDefinitionId' must be a string, not a number"),
    BadInput("POST", create, #"{"processDefinitionId":""}"#, "must not be empty"),
    BadInput("POST", create, #"{"processDefinitionKey":1}"#, "must be a key"),
    BadInput("POST", create, #"{"processDefinitionKey":"x1"}"#, "must be a key"),
    BadInput("POST", create, #"{"processDefinitionKey":"99999999999999999999"}"#, "must be a key"),
    BadInput("POST", create, #"{"processDefinitionId":"a","processDefinitionVersion":0}"#, "not 0"),
    BadInput("POST", create, #"{"processDefinitionId":"a","processDefinitionVersion":1.5}"#, "not '1.5'"),
    BadInput("POST", create, #"{"processDefinitionId":"a","processDefinitionVersion":"1"}"#, "not a string"),
    BadInput(
        "POST",
        create,
        #"{"processDefinitionId":"a","variables":[]}"#,
        "'variables' must be an object, not an array"
    ),
    BadInput("POST", create, #"{"processDefinitionId":"a","variables":{"":1}}"#, "The names in 'variables'"),
    BadInput("POST", create, #"{"processDefinitionId":"a","tenantId":"no spaces"}"#, "is not a tenant id"),
    BadInput("POST", create, #"{"processDefinitionId":"a","operationReference":0}"#, "'operationReference'"),
    BadInput(
        "POST",
        create,
        #"{"processDefinitionId":"a","startInstructions":[{}]}"#,
        "'startInstructions[0].elementId'"
    ),
    BadInput("POST", create, #"{"processDefinitionId":"a","startInstructions":[1]}"#, "an array of objects"),
    BadInput(
        "POST",
        create,
        #"{"processDefinitionId":"a","runtimeInstructions":[{"type":"PAUSE","afterElementId":"x"}]}"#,
        "as runtime instruction"
    ),
    BadInput(
        "POST",
        create,
        #"{"processDefinitionId":"a","awaitCompletion":"yes"}"#,
        "'awaitCompletion' must be a boolean"
    ),
    BadInput("POST", create, #"{"processDefinitionId":"a","fetchVariables":[1]}"#, "contains a number"),
    BadInput("POST", create, #"{"processDefinitionId":"a","requestTimeout":-1}"#, "'requestTimeout'"),
    BadInput("POST", create, #"{"processDefinitionId":"a","tags":["1a"]}"#, "is not a tag"),
    BadInput("POST", create, #"{"processDefinitionId":"a","tags":["a b"]}"#, "is not a tag"),
    BadInput(
        "POST",
        create,
        #"{"processDefinitionId":"a","tags":["a","b","c","d","e","f","g","h","i","j","k"]}"#,
        "at most 10"
    ),
    BadInput("POST", create, #"{"processDefinitionId":"a","businessId":""}"#, "1 to 256 characters"),
    BadInput(
        "POST",
        create,
        #"{"processDefinitionId":"a","businessId":"\#(String(repeating: "x", count: 257))"}"#,
        "not 257"
    ),
    // Modification
    BadInput("POST", modify, #"{"activateInstructions":[{}]}"#, "'activateInstructions[0].elementId'"),
    BadInput("POST", modify, #"{"terminateInstructions":[{}]}"#, "has neither"),
    BadInput("POST", modify, #"{"terminateInstructions":[{"elementId":"a","elementInstanceKey":"1"}]}"#, "has both"),
    BadInput("POST", modify, #"{"moveInstructions":[{"targetElementId":"a"}]}"#, "sourceElementInstruction'"),
    BadInput(
        "POST",
        modify,
        """
        {"moveInstructions":[{"sourceElementInstruction":{"sourceElementId":"a"},"targetElementId":"b",
         "ancestorScopeInstruction":{"ancestorScopeType":"other"}}]}
        """,
        "'direct', 'inferred' or 'sourceParent'"
    ),
    BadInput("POST", migrate, #"{"mappingInstructions":[]}"#, "'targetProcessDefinitionKey' is required"),
    BadInput("POST", migrate, #"{"targetProcessDefinitionKey":"1"}"#, "'mappingInstructions' is required"),
    BadInput(
        "POST",
        migrate,
        #"{"targetProcessDefinitionKey":"1","mappingInstructions":[{"sourceElementId":"a"}]}"#,
        "'mappingInstructions[0].targetElementId'"
    ),
    BadInput("POST", "/v2/process-instances/5/business-id-assignment", "{}", "'businessId'"),
    // Jobs
    BadInput("POST", activate, #"{"timeout":1,"maxJobsToActivate":1}"#, "'type' is required, and must be a string"),
    BadInput("POST", activate, #"{"type":null,"timeout":1,"maxJobsToActivate":1}"#, "'type' is required"),
    BadInput("POST", activate, #"{"type":"a","maxJobsToActivate":1}"#, "'timeout' is required"),
    BadInput(
        "POST",
        activate,
        #"{"type":"a","timeout":0,"maxJobsToActivate":1}"#,
        "'timeout' must be an integer from 1"
    ),
    BadInput("POST", activate, #"{"type":"a","timeout":1,"maxJobsToActivate":0}"#, "'maxJobsToActivate' must be"),
    BadInput(
        "POST",
        activate,
        #"{"type":"a","timeout":1,"maxJobsToActivate":2147483648}"#,
        "'maxJobsToActivate' must be"
    ),
    BadInput("POST", activate, #"{"type":"a","timeout":1e30,"maxJobsToActivate":1}"#, "'timeout' must be"),
    BadInput(
        "POST",
        activate,
        #"{"type":"a","timeout":1,"maxJobsToActivate":1,"tenantFilter":"ALL"}"#,
        "'PROVIDED', 'ASSIGNED'"
    ),
    BadInput("POST", activate, #"{"type":"a","timeout":1,"maxJobsToActivate":1,"tenantIds":[""]}"#, "a tenant id"),
    BadInput("POST", "/v2/jobs/abc/completion", "{}", "'jobKey' must be a key (a string of digits), not 'abc'"),
    BadInput("POST", "/v2/jobs/1/completion", #"{"variables":{"x":1},"result":{"type":"userTask"}}"#, "no variables"),
    BadInput("POST", "/v2/jobs/1/failure", #"{"retries":-1}"#, "'retries' must be"),
    BadInput("POST", "/v2/jobs/1/error", "{}", "'errorCode' is required"),
    BadInput("PATCH", "/v2/jobs/1", "{}", "'changeset' is required, and must be an object"),
    BadInput("PATCH", "/v2/jobs/1", #"{"changeset":{}}"#, "at least one"),
    BadInput("PATCH", "/v2/jobs/1", #"{"changeset":{"retrys":1}}"#, "Unknown field 'changeset.retrys'"),
    // The rest
    BadInput("POST", "/v2/messages/publication", "{}", "'name' is required"),
    BadInput("POST", "/v2/messages/publication", #"{"name":"a","timeToLive":-5}"#, "'timeToLive' must be"),
    BadInput("POST", "/v2/messages/correlation", #"{"name":"a","businessId":"b"}"#, "'businessId' is not supported"),
    BadInput("PUT", "/v2/element-instances/1/variables", "{}", "'variables' is required, and must be an object"),
    BadInput("POST", "/v2/user-tasks/1/assignment", #"{"assignee":""}"#, "'assignee'"),
    BadInput("PATCH", "/v2/user-tasks/1", #"{"changeset":{"priority":101}}"#, "from 0 to 100"),
    BadInput("PATCH", "/v2/user-tasks/1", #"{"changeset":{"dueDate":"tomorrow"}}"#, "not 'tomorrow'"),
    BadInput("GET", "/v2/process-instances/x", nil, "'processInstanceKey' must be"),
    BadInput("GET", "/v2/process-instances/5", nil, "No process instance with key '5'", status: 404),
    BadInput("GET", "/v2/process-definitions/5/xml", nil, "No process definition with key '5'", status: 404),
    BadInput("POST", "/v2/process-instances/5/incidents/search", "{}", "No process instance with key '5'", status: 404),
    BadInput("GET", "/v2/user-tasks/5/form", nil, "No user task with key '5'", status: 404),
    BadInput("POST", "/v2/signals/broadcast", "{}", "signalName"),
    BadInput("POST", "/v2/element-instances/ad-hoc-activities/1/activation", "{}", "'elements' is required"),
    BadInput("POST", "/v2/conditionals/evaluation", #"{"processDefinitionKey":"x"}"#, "'processDefinitionKey' must be"),
    BadInput("PUT", "/v2/cluster-variables/global/ann", "{}", "'value' is required"),
    BadInput("PATCH", "/v2/mode", "{}", "is not supported by this version of Thalweg", status: 501),
    BadInput("GET", "/v2/nothing", nil, "does not exist", status: 404),
    BadInput("GET", "/v2/", nil, "does not exist", status: 404),
    BadInput("GET", "/v2/jobs/", nil, "does not exist", status: 404),
    BadInput("DELETE", "/v2/topology", nil, "Use GET", status: 405),
]

@Suite struct BadInputTests {
    @Test func `pages of others may not give commands`() async throws {
        let gateway = ScriptedGateway()
        try await withAPI(gateway) { client async throws in
            for origin in ["https://example.org", "null"] {
                let headers: Fields = [.contentType: "application/json", .origin: origin]
                let reply = try await client.send("POST", "/v2/jobs/5/completion", "{}", headers: headers)
                #expect(reply.status == 403 && reply.text.contains(origin))
            }
            #expect(gateway.submissions.isEmpty)
            #expect(try await client.send("POST", "/v2/jobs/5/completion", "{}").status == 204)
        }
    }

    @Test(arguments: ["http://LocalHost:8080", "https://localhost:8080", nil])
    func `own pages may give commands`(origin: String?) throws {
        let target = Target(path: "/", query: "", match: .unknownPath, bodyLimit: 0, keepsBody: false)
        var headers: HeaderList = ["Host": "localhost:8080"]
        if let origin { headers.add(name: "Origin", value: origin) }

        try Request(method: .POST, target: target, headers: headers, content: IncomingBody(), refusal: nil)
            .checkOrigin()
    }

    @Test(arguments: inputs)
    func `a bad input is refused with its reason and reaches nobody`(_ input: BadInput) async throws {
        let gateway = ScriptedGateway()

        try await withAPI(gateway) { client async throws in
            let reply = try await client.send(input.method, input.path, input.body)

            #expect(reply.status == input.status)
            #expect(reply.headers[.contentType] == "application/problem+json")
            let detail = try reply.detail()
            #expect(detail.contains(input.detail), "\(detail)")
            // A job remembers that its report was refused.
            #expect(
                gateway.submissions.allSatisfy {
                    input.path.hasPrefix("/v2/jobs/") && $0.command.name == "NOTE_JOB_REFUSAL"
                }
            )
            #expect(gateway.searches.isEmpty)
        }
    }

    @Test func `a wrong method is told the right ones`() async throws {
        try await withAPI(ScriptedGateway()) { client async throws in
            let reply = try await client.send("PUT", "/v2/user-tasks/1")

            #expect(reply.status == 405)
            #expect(reply.headers[.allow] == "GET, HEAD, PATCH")
        }
    }

    @Test func `a body of another type is refused`() async throws {
        try await withAPI(ScriptedGateway()) { client async throws in
            let text = try await client.send("POST", create, "a=b", headers: [.contentType: "text/plain"])
            let form = try await client.send("POST", "/v2/deployments", "{}")

            #expect(text.status == 415)
            #expect(form.status == 415)
        }
    }

    @Test func `a body that is too large is refused`() async throws {
        var limits = HTTPAPIConfiguration.Limits()
        limits.bodyBytes = 100_000
        let gateway = ScriptedGateway(.made(key: Key(1), tenantID: "<default>"))
        let fill = String(repeating: "x", count: 100_000 - #"{"name":""}"#.utf8.count)

        try await withAPI(gateway, limits: limits) { client async throws in
            let fits = try await client.send("POST", "/v2/messages/publication", #"{"name":"\#(fill)"}"#)
            let tooLarge = try await client.send("POST", "/v2/messages/publication", #"{"name":"\#(fill)x"}"#)

            #expect(fits.status == 200)
            #expect(tooLarge.status == 413)
            #expect(try tooLarge.title() == "PAYLOAD_TOO_LARGE")
        }
    }

    @Test func `a deep document is refused`() async throws {
        let nested = String(repeating: "[", count: 100_000)
        let deep = String(repeating: "[", count: 127) + String(repeating: "]", count: 127)

        try await withAPI(ScriptedGateway()) { client async throws in
            for path in ["/v2/jobs/1/completion", "/v2/jobs/search"] {
                #expect(try await client.send("POST", path, nested).status == 400)
                #expect(try await client.send("POST", path, #"{"variables":\#(deep)}"#).status == 400)
            }
        }
    }

    @Test(arguments: 0..<20)
    func `random bodies never do harm`(_ seed: UInt64) async throws {
        var generator = SplitMix64(seed: seed)
        let samples =
            inputs.compactMap(\.body) + [
                #"{"filter":{"state":{"$in":["ACTIVE"]},"$or":[{"tags":["a"]}]},"sort":[{"field":"state"}],"page":{"limit":5}}"#,
                #"{"type":"a","timeout":1,"maxJobsToActivate":1,"requestTimeout":-1,"fetchVariable":["x"]}"#,
                #"{"variables":{"a":{"b":[1,2,{"c":"\u00e4"}]}},"jobLeaseToken":"x"}"#,
            ]
        let paths = [
            create, activate, "/v2/jobs/1/completion", "/v2/jobs/search", "/v2/process-instances/search",
            "/v2/user-tasks/search", "/v2/variables/search?truncateValues=false", "/v2/messages/publication",
        ]
        var bodies: [(String, [UInt8])] = []
        for _ in 0..<100 {
            var bytes = Array((samples.randomElement(using: &generator) ?? "").utf8)
            for _ in 0..<Int.random(in: 0...4, using: &generator) where !bytes.isEmpty {
                let position = Int.random(in: 0..<bytes.count, using: &generator)
                switch Int.random(in: 0..<3, using: &generator) {
                case 0: bytes[position] = UInt8.random(in: 0...255, using: &generator)
                case 1: bytes.remove(at: position)
                default: bytes.insert(contentsOf: bytes[position...].prefix(20), at: position)
                }
            }
            bodies.append((paths.randomElement(using: &generator) ?? create, bytes))
        }

        let requests = bodies
        try await withAPI(ScriptedGateway(.jobsActivated([]))) { client async throws in
            for (path, bytes) in requests {
                let headers: Fields = [.contentType: "application/json"]
                let reply = try await client.send("POST", path, bytes: bytes, headers: headers)
                // A valid command gets the activation's answer, which is a 500 for any other command.
                #expect([200, 400, 500].contains(reply.status), "\(String(decoding: bytes, as: UTF8.self))")
                if reply.status == 500 { #expect(try reply.detail().contains("an unexpected result")) }
            }
        }
    }
}
