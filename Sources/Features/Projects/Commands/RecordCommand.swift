import BPMNModel
import BPMNParsing
import CommandLineClient
import CommandParsing
import JSON
import ProcessKit

struct RecordCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "record",
        abstract: "Write a test that replays a real process instance.",
        discussion: """
            The test gives the answers that workers and people gave, in their order, and expects what happened. It \
            holds the instance's real data. It is replayed against the server's files, with a warning if it fails.

            Example:
              thalweg test record 2251799813685249 --output incident.test.yaml
            """
    )
    private static let warning = "This test holds real data. Remove personal data and secrets before you commit it."
    private static let verdicts = ["PASS": "; it passes", "FAIL": ", but it fails"]

    @Argument(help: "The key of the process instance.", transform: KeyArgument.argument)
    var key: KeyArgument

    @Option(
        name: .shortAndLong,
        help: ArgumentHelp("A new file to write. Default: standard output.", valueName: "file")
    )
    var output: String?

    @Flag(help: "Exit with 1 unless the test passes its replay. It is written either way.")
    var strict = false

    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.performOnProject { session in
            if let output, Files.exists(output) { throw ClientFailure.usage("\(output) exists. Choose another name") }
            let history = try await session.withProgress({ "reading the history" }) { try await self.history(session) }
            var recording = Recording(history)
            let test = recording.test()
            let yaml = YAMLWriter.text(test)
            let replay = await session.withProgress({ "replaying it" }) {
                await Self.replay(yaml, history, session)
            }
            let notes = [Self.warning] + recording.warnings + replay.notes
            let lines = notes.flatMap { $0.split(whereSeparator: \.isNewline) }.map {
                TerminalText.sanitized(String($0))
            }
            let text = lines.map { "# \($0)\n" }.joined() + yaml
            if let output {
                try Files.write(text.utf8, to: output)
                try session.show(JSONFields(texts: ["file": output, "replay": replay.outcome]).value) {
                    ["wrote \(output)" + (Self.verdicts[replay.outcome] ?? ", but could not replay it")]
                }
            } else {
                try Console.output(session.isJSON ? test.compactText + "\n" : text)
            }
            for note in notes { Console.note("Warning: " + TerminalText.sanitizedLines(note)) }
            if strict, replay.outcome != "PASS" { throw ExitCode(ClientFailure.Code.refused.rawValue) }
        }
    }

    private static func replay(_ test: String, _ history: InstanceHistory, _ session: Session) async
        -> (outcome: String, notes: [String])
    {
        do {
            let lines = try await Replay.failure(of: test, from: history, session)
            let note = "This test fails when it is replayed. Correct it before you rely on it:"
            return lines.isEmpty ? ("PASS", []) : ("FAIL", [([note] + lines).joined(separator: "\n  ")])
        } catch {
            let reason = ClientFailure(ofProject: error)?.message ?? "\(error)"
            return ("UNKNOWN", ["This test could not be replayed, so it may fail: \(reason)"])
        }
    }

    private func history(_ session: Session) async throws -> InstanceHistory {
        let request = APIRequest(.get, "process-instances", key.text, about: "process instance \(key)")
        var history = InstanceHistory(instance: try await session.connection.send(request))
        func search(_ collection: String, _ field: String, _ key: String) async throws -> [JSONValue] {
            try await session.all("/\(collection)/search", where: JSONValue(members: [field: .string(key)]))
        }
        var (keys, place) = ([key.text], 0)
        while place < keys.count {
            keys += try await search("process-instances", "parentProcessInstanceKey", keys[place]).map {
                $0.text("processInstanceKey")
            }
            history.messages += try await search("correlated-message-subscriptions", "processInstanceKey", keys[place])
            history.jobs += try await search("jobs", "processInstanceKey", keys[place])
            let filter = JSONValue(members: ["processInstanceKey": .string(keys[place])])
            history.bindings += try await session.all(
                "/service-bindings/search",
                root: APIRequest.ownRoot,
                where: filter
            )
            place += 1
        }
        history.events = try await events(of: keys, since: history.instance.text("startDate"), session)
        guard history.events.first?.text("type") == "thalweg.instance.created" else {
            throw ClientFailure.refused(
                "The events of process instance \(key) are no longer kept, so it cannot be recorded"
            )
        }
        for definition in Set(history.events.map { $0.detail("processDefinitionKey") }) where !definition.isEmpty {
            let xml = try await Tenant(session: session).content(definition, kind: ItemID.process)
            history.models[definition] = try BPMNParser.parse(xml, resourceName: "model.bpmn", isDeployed: true)
                .processes
            if xml.firstRange(of: "now(".utf8) != nil { history.readsClock = true }
            if xml.firstRange(of: "uuid(".utf8) != nil { history.makesIDs = true }
        }
        for event in history.events where event.member("data")?.member("isTruncated") == .bool(true) {
            let variable = event.detail("variableKey")
            guard !variable.isEmpty, history.longValues[variable] == nil else { continue }
            let found = try await session.connection.send(APIRequest(.get, "variables", variable, about: "a variable"))
            history.longValues[variable] = try JSONParser.parse(Array(found.text("value").utf8))
        }
        return history
    }

    private func events(of keys: [String], since start: String, _ session: Session) async throws -> [JSONValue] {
        var (events, body) = ([JSONValue](), JSONFields(texts: ["after": start]))
        (body["processInstanceKeys"], body["limit"]) = (.array(keys.map { .string($0) }), .integer(10_000))
        while true {
            let request = APIRequest(.post, "events", "read", root: APIRequest.ownRoot, body: body, about: "the events")
            let page = try await session.connection.send(request)
            guard page.member("unavailableGroups")?.arrayValue?.isEmpty != false else {
                throw ClientFailure(
                    code: .unavailable,
                    message: "Some events cannot be read now. Check: thalweg status"
                )
            }
            let items = try SearchPage(page).items
            events += items.filter { !$0.eventType.hasPrefix("timer.") && !$0.eventType.hasPrefix("message.") }
            let hasEnded = items.contains {
                $0.text("subject") == key.text && ["instance.completed", "instance.terminated"].contains($0.eventType)
            }
            if hasEnded || page.member("hasMore") != .bool(true) { return events }
            body["after"] = page.member("cursor")
        }
    }
}
