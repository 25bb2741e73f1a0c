import Basics
import ProcessEngine
import Records
import StateStore
import Testing

/// DMN files, business rule tasks, and evaluations that clients ask for.
@Suite struct DecisionTests {
    private let order = ["customer": #""gold""#, "total": "2000"]

    private func table(_ percent: Int = 15, tag: String = "spring") throws -> DeploymentResource {
        try .example("discount.dmn", replacing: [">15<": ">\(percent)<", "spring": tag])
    }

    private func rule(_ id: String, _ attributes: String, more: String = "") -> DeploymentResource {
        .process(id, "businessRuleTask", #"<zeebe:calledDecision resultVariable="result" \#(attributes)/>"# + more)
    }

    private func result(of process: String, _ engine: EngineHarness) throws -> String? {
        try engine.variable("result", in: try engine.start(process, order))
    }

    private func evaluation(_ id: String, _ engine: EngineHarness) -> Command {
        Command(Command.EvaluateDecision(id, variables: engine.document(order)))
    }

    private func evaluate(_ id: String, _ engine: EngineHarness) throws -> Answer.DecisionResult {
        try #require(try engine.send(evaluation(id, engine))?.as(Answer.DecisionResult.self))
    }

    private func records(_ engine: EngineHarness) throws -> [DecisionInstanceRecord] {
        try engine.state.rows(DecisionInstanceRecord.self).scan(limit: 1_000)
    }

    private func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }

    @Test func `a file and its decisions get a new version only when the file changes`() throws {
        try scenario { engine in
            let first = try engine.deploy([table()]).files
            #expect(first.map(\.resourceID) == ["pricing", "discount", "price"])
            #expect(first.map(\.kind) == [.decisionRequirements, .decision, .decision])
            #expect(try engine.deploy([table()]).files == first)
            #expect(try engine.deploy([table(20)]).files.map(\.version) == [2, 2, 2])
        }
    }

    @Test func `an unchanged file gets a new version after another file took over its decisions`() throws {
        try scenario { engine in
            try engine.deploy([table()])
            try engine.deploy([.example("discount.dmn", replacing: [#"id="pricing""#: #"id="other""#])])

            #expect(try engine.deploy([table()]).files.map(\.version) == [2, 3, 3])
        }
    }

    @Test func `decisions, forms and files with the same id have versions of their own`() throws {
        try scenario { engine in
            let form = try DeploymentResource.example("check-quote.form", replacing: ["check-quote": "discount"])
            try engine.deploy([table(), form])

            #expect(try engine.deploy([table(20), form]).files.map(\.version) == [2, 2, 2, 1])
        }
    }

    @Test func `each binding chooses its version`() throws {
        try scenario { engine in
            try engine.deploy([table(1, tag: "old")])
            try engine.deploy([
                table(2), rule("latest", #"decisionId="discount""#),
                rule("bound", #"decisionId="discount" bindingType="deployment""#),
                rule("computed", #"decisionId='="dis" + "count"' bindingType="deployment""#),
                rule("tagged", #"decisionId="discount" bindingType="versionTag" versionTag="old""#),
            ])
            try engine.deploy([table(3)])

            let results = try ["tagged", "bound", "computed", "latest"].map { try result(of: $0, engine) }
            #expect(results == ["1", "2", "2", "3"])
        }
    }

    @Test func `a process that is bound to a decision needs it, and gets a new version with it`() throws {
        try scenario { engine in
            let model = rule("bound", #"decisionId="discount" bindingType="deployment""#)
            let refusal = try engine.refusal(of: .deploy(resources: [model], tenantID: defaultTenantID))
            #expect(refusal.reason.contains("decision 'discount' is not in the same deployment"))

            let versions = try [1, 1, 2].flatMap { try engine.deploy([model, table($0)]).processes.map(\.version) }

            #expect(versions == [1, 1, 2])
            #expect(try result(of: "bound", engine) == "2")
        }
    }

    @Test func `a task sees its input mappings, and records each decision that it needed`() throws {
        try scenario { engine in
            let mapping = #"<zeebe:ioMapping><zeebe:input source="=500" target="total"/></zeebe:ioMapping>"#
            try engine.deploy([table(), rule("p", #"decisionId="price""#, more: mapping)])

            let instance = try engine.start("p", order)

            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.variable("result", in: instance) == "450")
            let found = try records(engine)
            try #require(found.map(\.decisionID) == ["discount", "price"])
            #expect(found.map(\.instanceKey) == [1, 2].map { "\(found[0].evaluationKey)-\($0)" })
            #expect(found.allSatisfy { $0.processInstanceKey == instance && $0.standalonePosition == nil })
            #expect(text(found[0].matchedRules).contains(#""ruleId":"gold-small","ruleIndex":2"#))
            #expect(text(found[0].inputs).contains(#""inputName":"Total","inputValue":"500""#))
            let archived = try engine.instances.replayed().state
            try archived.begin()
            try archived.removeArchived(instances: archived.finishedInstances(limit: 10))
            try archived.commit(archived.position)
            #expect(try StateDump.count("decision_instance", archived) == 0)
        }
    }

    @Test func `a missing decision is an incident that names it, until it is deployed`() throws {
        try scenario { engine in
            try engine.deploy([rule("p", #"decisionId="discount""#)])
            let instance = try engine.start("p", order)
            let incident = try engine.incident(instance)
            #expect(incident.type == .calledDecision && incident.message.contains("'discount'"))

            try engine.deploy([table()])
            try engine.resolve(incident.key)

            #expect(try engine.variable("result", in: instance) == "15")
        }
    }

    @Test func `a violated hit policy is an incident that names the rules, and is recorded`() throws {
        try scenario { engine in
            let overlapping = try DeploymentResource.example("discount.dmn", replacing: ["&lt; 1000": "-"])
            try engine.deploy([overlapping, rule("p", #"decisionId="price""#)])

            let incident = try engine.incident(try engine.start("p", order))

            #expect(incident.type == .decisionEvaluation)
            #expect(
                ["'price'", "gold-large", "gold-small"].allSatisfy { incident.message.contains($0) },
                "\(incident)"
            )
            #expect(try records(engine).map { "\($0.decisionID) \($0.isFailed)" } == ["discount true"])
        }
    }

    @Test func `broken files are all named with their lines, and nothing of the deployment is kept`() throws {
        try scenario { engine in
            let resources = [
                try .example("discount.dmn", replacing: ["&gt;= 1000": "&gt;= )"]),
                DeploymentResource("broken.form", text: "{\n\"id\": }"), DeploymentResource("a.txt", text: "a"),
                rule("p", #"decisionId="price""#),
            ]
            let before = try StateDump(engine.cluster.state)

            let reason = try engine.refusal(of: .deploy(resources: resources, tenantID: defaultTenantID)).reason

            #expect(
                ["discount.dmn:16", "gold-large", "broken.form: line 2"].allSatisfy { reason.contains($0) },
                "\(reason)"
            )
            #expect(try StateDump(engine.cluster.state) == before)
        }
    }

    @Test func `two files with the same decision are refused`() throws {
        try scenario { engine in
            var copy = try DeploymentResource.example("discount.dmn", replacing: [#"id="pricing""#: #"id="other""#])
            copy.name = "copy.dmn"

            let refusal = try engine.refusal(of: .deploy(resources: [table(), copy], tenantID: defaultTenantID))

            #expect(
                refusal.reason.contains(
                    "'discount' occurs twice in the deployment, in 'discount.dmn' and in 'copy.dmn'"
                )
            )
        }
    }

    @Test func `deleting a file deletes its decisions, and brings back the versions before`() throws {
        try scenario { engine in
            let (old, new) = (try engine.deploy([table(1)]).files, try engine.deploy([table(2)]).files)
            #expect(try engine.refusal(of: .deleteResource(new[1].key)).reason.contains("resource \(new[0].key)"))

            try engine.send(.deleteResource(new[0].key))

            #expect(text(try evaluate("discount", engine).output) == "1")
            #expect(try engine.refusal(of: Command(Command.EvaluateDecision(key: new[1].key))).code == .notFound)
            try engine.send(.deleteResource(old[0].key))
            #expect(try engine.refusal(of: evaluation("discount", engine)).code == .notFound)
            #expect(try engine.deploy([table(2)]).files.map(\.version) == [3, 3, 3])
        }
    }

    @Test func `a tenant does not see the decisions of another`() throws {
        try scenario { engine in
            try engine.send(.deploy(resources: [table()], tenantID: "north"))
            try engine.deploy([rule("p", #"decisionId="discount""#)])

            #expect(try engine.incident(try engine.start("p", order)).type == .calledDecision)
            #expect(try engine.refusal(of: evaluation("discount", engine)).code == .notFound)
        }
    }

    @Test func `a file keeps the version of the file that it imported`() throws {
        let main = DeploymentResource(
            "main.dmn",
            text: """
                <definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="main" name="Main" \
                namespace="urn:main">
                <import name="shop" namespace="http://camunda.org/schema/1.0/dmn" \
                importType="https://www.omg.org/spec/DMN/20191111/MODEL/"/>
                <decision id="twice" name="Twice"><informationRequirement>
                <requiredDecision href="http://camunda.org/schema/1.0/dmn#price"/></informationRequirement>
                <literalExpression><text>shop.price * 2</text></literalExpression></decision></definitions>
                """
        )
        try scenario { engine in
            let first = try engine.deploy([main, table(50)]).files
            #expect(try engine.deploy([main, table(50)]).files == first)
            try engine.deploy([table(0)])
            try engine.send(.deleteResource(first[2].key))

            let result = try evaluate("twice", engine)

            #expect(text(result.output) == "2000")
            #expect(result.instances.map(\.definitionKey) == [first[3].key, first[4].key, first[1].key])
            #expect(try engine.deploy([main, table(0)]).files.map(\.version) == [2, 2, 2, 2, 2])
            #expect(text(try evaluate("twice", engine).output) == "4000")
        }
    }

    @Test func `a repeated evaluation is answered from its record, which can be deleted`() throws {
        try scenario { engine in
            try engine.deploy([table()])
            let first = try engine.send(evaluation("price", engine), idempotencyKey: "a")
            try engine.deploy([table(20)])

            #expect(try engine.send(evaluation("price", engine), idempotencyKey: "a") == first)

            let result = try #require(first?.as(Answer.DecisionResult.self))
            #expect(try records(engine) == result.instances)
            try engine.send(Command(Command.DeleteEvaluation(result.evaluationKey)))
            #expect(try records(engine) == [])
        }
    }

    @Test func `old evaluations outside of processes make room for new ones`() throws {
        var limits = EngineLimits()
        limits.standaloneDecisionBytes = 5_000
        try scenario(limits: limits) { engine in
            try engine.deploy([table(), rule("p", #"decisionId="discount""#)])
            let instance = try engine.start("p", order)

            let keys = try (1...30).map { _ in try evaluate("price", engine).evaluationKey }

            let kept = try records(engine)
            #expect(kept.first?.processInstanceKey == instance)
            #expect(kept.dropFirst().map(\.evaluationKey) == keys.suffix(kept.count / 2).flatMap { [$0, $0] })
            #expect((5...11).contains(kept.count))
        }
    }

    @Test func `long values are shortened in the record, but not in the result`() throws {
        var limits = EngineLimits()
        limits.decisionValueBytes = 2
        try scenario(limits: limits) { engine in
            try engine.deploy([table()])

            let results = try (1...2).map { _ in try engine.send(evaluation("price", engine), idempotencyKey: "a") }

            for result in results.map({ $0?.as(Answer.DecisionResult.self) }) {
                #expect(result.map { text($0.output) } == "1700")
                #expect(result?.instances.last.map { text($0.result) } == #""17… (shortened)""#)
            }
        }
    }

    @Test func `every group gets decisions and their deletion, also one that is added later`() throws {
        let cluster = try SeveralGroups(2, founded: 1)
        for files in [[try table(1), rule("p", #"decisionId="price""#)], [try table(2)]] {
            try cluster.send(.deploy(resources: files, tenantID: defaultTenantID), to: 0)
        }
        try cluster.settle()
        var layout = ClusterLayoutRecord(version: 1, counts: GroupCounts(founded: 1))
        layout.counts.total = 2
        try cluster.send(.changeLayout(layout), to: 0)
        try cluster.deliver()
        let newest = try #require(cluster.answers.last?.answer.deployment?.files.first)
        try cluster.send(.deleteResource(newest.key), to: 0)
        try cluster.settle()

        for group in 1...2 {
            let variables = VariableDocument(
                order.sorted { $0.key < $1.key }.map { .init(name: $0, value: Array($1.utf8)) }
            )
            let answer = try cluster.send(
                Command(Command.EvaluateDecision("discount", variables: variables)),
                to: group
            )
            #expect(answer?.as(Answer.DecisionResult.self).map { text($0.output) } == "1")
        }
    }

    @Test func `a bundle decides, and hands the result to an approval with a form`() throws {
        try scenario { engine in
            let files = try engine.deploy([table(), .example("check-quote.form")]).files
            try engine.deploy(bundle: text(try DeploymentResource.example("quote.bundle.yaml").content))

            let instance = try engine.start("quote", ["customer": #""gold""#, "amount": "2000"])

            let task = try engine.userTask(instance)
            #expect(task.formKey == files.last?.key)
            #expect(try engine.variable("price", in: task.elementInstanceKey, of: instance) == "1700")
            #expect(try engine.variables(of: instance).keys.sorted() == ["amount", "customer", "offer"])
        }
    }
}
