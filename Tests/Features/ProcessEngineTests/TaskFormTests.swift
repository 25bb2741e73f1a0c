import BPMNModel
import BPMNParsing
import Basics
import ProcessEngine
import Records
import StateStore
import Testing

/// Linked and embedded forms of user tasks.
@Suite struct TaskFormTests {
    private func form(_ tag: String) throws -> DeploymentResource {
        try .example("check-quote.form", replacing: ["spring": tag])
    }

    private func task(_ id: String, _ attributes: String = "") -> DeploymentResource {
        .process(id, "userTask", #"<zeebe:userTask/><zeebe:formDefinition formId="check-quote" \#(attributes)/>"#)
    }

    private func embedding(_ key: String) -> DeploymentResource {
        let schema = #"{"type":"default","components":[{"type":"textfield","key":"\#(key)"}]}"#
        let own = #"<zeebe:userTaskForm id="unused"/><zeebe:userTaskForm id="f">\#(schema)</zeebe:userTaskForm>"#
        return .process("p", "userTask", #"<zeebe:formDefinition formKey="camunda-forms:bpmn:f"/>"#, own: own)
    }

    private func formKey(of process: String, _ engine: EngineHarness) throws -> Key? {
        try engine.userTask(try engine.start(process)).formKey
    }

    @Test func `each binding chooses its version of a form`() throws {
        try scenario { engine in
            var files = try engine.deploy([form("old")]).files
            files += try engine.deploy([
                form("second"), task("latest"), task("bound", #"bindingType="deployment""#),
                task("tagged", #"bindingType="versionTag" versionTag="old""#),
            ]).files
            files += try engine.deploy([form("third")]).files

            #expect(try ["tagged", "bound", "latest"].map { try formKey(of: $0, engine) } == files.map(\.key))
        }
    }

    @Test func `a missing form is an incident until it is deployed`() throws {
        try scenario { engine in
            try engine.deploy([task("p")])
            let instance = try engine.start("p")
            let incident = try engine.incident(instance)
            #expect(incident.type == .formNotFound && incident.message.contains("'check-quote'"))

            let file = try engine.deploy([form("a")]).files.first
            try engine.resolve(incident.key)

            #expect(try engine.userTask(instance).formKey == file?.key)
        }
    }

    @Test func `an open task keeps its form when that is replaced or deleted`() throws {
        try scenario { engine in
            let first = try #require(try engine.deploy([form("a"), task("p")]).files.first)
            let instance = try engine.start("p")

            try engine.send(.deleteResource(first.key))
            #expect(try engine.deploy([form("a")]).files.map(\.version) == [2])

            #expect(try engine.userTask(instance).formKey == first.key)
            #expect(try engine.state.resource(first.key)?.content == (try form("a")).content)
        }
    }

    @Test func `an embedded form is deployed with its process, and makes a task of the job`() throws {
        try scenario { engine in
            for key in ["one", "two"] {
                #expect(try engine.deploy([embedding(key)]).files == [])
                let form = try #require(try formKey(of: "p", engine))
                let content = try #require(try engine.state.resource(form)).content
                #expect(String(decoding: content, as: UTF8.self).contains(key))
                #expect(try engine.refusal(of: .deleteResource(form)).code == .notFound)
            }
            #expect(try engine.deploy([embedding("two")]).processes.map(\.version) == [2])
        }
    }

    @Test func `a broken embedded form is refused with its file, element and line`() throws {
        try scenario { engine in
            let reason = try engine.refusal(of: .deploy(resources: [embedding("\"")], tenantID: defaultTenantID)).reason

            #expect(reason.contains("p.bpmn:2") && reason.contains("'f'"), "\(reason)")
        }
    }

    @Test func `linked forms that an early release deployed stay ignored`() throws {
        let file = DeploymentResource.process("p", "userTask", #"<zeebe:formDefinition formId="f"/>"#)
        func element(hasForms: Bool) throws -> Element? {
            try BPMNParser.parse(file.content, resourceName: file.name, isDeployed: true, hasForms: hasForms)
                .processes[0].elements.first { $0.id == "task" }
        }

        let (old, new) = (try #require(try element(hasForms: false)), try #require(try element(hasForms: true)))

        #expect(old.job != nil && old.form == nil)
        #expect(new.userTask != nil && new.form?.link.id == .literal("f"))
    }
}
