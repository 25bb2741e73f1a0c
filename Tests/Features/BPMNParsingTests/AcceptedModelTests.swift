import BPMNModel
import BPMNParsing
import Testing

@Suite struct AcceptedModelTests {
    private static func element(_ id: String, _ body: String, definitions: String = "") throws -> Element {
        let model = try TestModels.parse(body, definitions: definitions)
        let index = try #require(model.index(of: id))
        return model.elements[index]
    }

    @Test func `every supported kind of element is read`() throws {
        let bytes = try TestModels.bytes("good/every-kind.bpmn")

        let resource = try BPMNParser.parse(bytes, resourceName: "every-kind.bpmn")

        let model = try #require(resource.processes.first)
        let kinds = ElementKind.allCases.filter { $0.traits.role != .wrapper }
        #expect(Set(model.elements.map(\.kind)) == Set(kinds))
        #expect(model.id == "every-kind")
        #expect(model.versionTag == "1.0")
        for (index, element) in model.elements.enumerated() {
            #expect((element.parent ?? -1) < index, "a scope stands before what it contains")
            #expect(model.index(of: element.id) == index)
            for flow in element.outgoing { #expect(model.flows[flow].source == index) }
            for flow in element.incoming { #expect(model.flows[flow].target == index) }
            for child in element.children { #expect(model.elements[child].parent == index) }
            for event in element.boundaryEvents { #expect(model.elements[event].attachedTo == index) }
        }
    }

    @Test func `a circle of flows that holds a listener waits for it`() throws {
        let listener = RefusedModelTests.listener("eventType=\"end\" type=\"a\"")
        let body = TestModels.extended("task", "id=\"a\"", listener) + TestModels.flow("f", "a", "a")

        #expect(try TestModels.parse(body).index(of: "a") != nil)
    }

    @Test func `a start event may have a linked form, or one that is kept elsewhere`() throws {
        func parse(_ attribute: String) throws -> ProcessModel {
            let start = TestModels.extended("startEvent", "id=\"s\"", "<zeebe:formDefinition \(attribute)/>")
            return try BPMNParser.parse(Array(TestModels.process(start).utf8), resourceName: "test.bpmn").processes[0]
        }

        let (external, linked) = (try parse("externalReference='f'"), try parse("formId='f'"))

        #expect(external.startForm == nil)
        #expect(linked.startForm?.link.id == .literal("f"))
        #expect(throws: BPMNError.self) { try parse("formId='=f'") }
    }

    @Test func `pools, lanes, data and processes that are not executable have no meaning`() throws {
        let bytes = try TestModels.bytes("good/collaboration.bpmn")

        let resource = try BPMNParser.parse(bytes, resourceName: "collaboration.bpmn")

        #expect(resource.processes.map(\.id) == ["sales", "shipping"])
        #expect(resource.processes[0].elements.map(\.id) == ["sales", "sales-start", "sales-end"])
    }

    @Test func `a service task is a job with headers and mappings`() throws {
        let task = try Self.element(
            "t",
            TestModels.extended(
                "serviceTask",
                "id=\"t\" name=\"Work\"",
                """
                <zeebe:taskDefinition type="=kind" retries="5"/>
                <zeebe:taskHeaders><zeebe:header key="a" value="1"/><zeebe:header key="b"/></zeebe:taskHeaders>
                <zeebe:ioMapping>
                  <zeebe:input source="=x + 1" target="a.b"/><zeebe:input target="n"/><zeebe:input source="x" target="l"/>
                  <zeebe:output source="=y" target="z"/>
                </zeebe:ioMapping>
                <zeebe:properties><zeebe:property name="p" value="v"/></zeebe:properties>
                <zeebe:fromTheFuture/><other xmlns="urn:other"/>
                """
            )
        )

        #expect(task.name == "Work")
        #expect(
            task.job
                == JobDefinition(
                    type: .feel("kind"),
                    retries: .literal("5"),
                    headers: [TaskHeader(key: "a", value: "1"), TaskHeader(key: "b", value: "")]
                )
        )
        #expect(
            task.inputMappings == [
                VariableMapping(source: .feel("x + 1"), target: ["a", "b"]),
                VariableMapping(source: nil, target: ["n"]),
                VariableMapping(source: .literal("x"), target: ["l"]),
            ]
        )
        #expect(task.outputMappings == [VariableMapping(source: .feel("y"), target: ["z"])])
    }

    @Test func `retries are three unless the model says otherwise`() throws {
        #expect(try Self.element("t", TestModels.service).job?.retries == .literal("3"))
    }

    @Test(arguments: ["thalweg:ssh", "=&quot;thalweg:ssh@&quot; + site"])
    func `a job for runners has one attempt unless the model says otherwise`(type: String) throws {
        let task = TestModels.extended("serviceTask", "id=\"t\"", "<zeebe:taskDefinition type=\"\(type)\"/>")
        #expect(try Self.element("t", task).job?.retries == .literal("1"))
    }

    @Test func `a user task without its marker is a job with its settings as headers`() throws {
        let task = try Self.element(
            "t",
            TestModels.extended(
                "userTask",
                "id=\"t\"",
                """
                <zeebe:taskHeaders><zeebe:header key="a" value="1"/></zeebe:taskHeaders>
                <zeebe:assignmentDefinition assignee="ann" candidateGroups="sales, &quot;it&quot;"/>
                """
            )
        )

        #expect(task.userTask == nil)
        #expect(
            task.job
                == JobDefinition(
                    type: .literal("io.camunda.zeebe:userTask"),
                    retries: .literal("1"),
                    headers: [
                        TaskHeader(key: "a", value: "1"),
                        TaskHeader(key: "io.camunda.zeebe:assignee", value: "ann"),
                        TaskHeader(key: "io.camunda.zeebe:candidateGroups", value: "[\"sales\",\"\\\"it\\\"\"]"),
                    ]
                )
        )
    }

    @Test func `expressions of a user task without its marker are headers that are made with the job`() throws {
        let task = try Self.element(
            "t",
            TestModels.extended(
                "userTask",
                "id=\"t\"",
                """
                <zeebe:assignmentDefinition assignee="=author" candidateUsers="=users" candidateGroups="sales"/>
                <zeebe:taskSchedule dueDate="=due" followUpDate="2027-02-28T12:00:00Z"/>
                <zeebe:formDefinition formKey="=form"/>
                """
            )
        )

        let prefix = "io.camunda.zeebe:"
        #expect(
            task.job?.settings == [
                JobSetting(key: prefix + "formKey", value: .feel("form"), form: .text),
                JobSetting(key: prefix + "assignee", value: .feel("author"), form: .text),
                JobSetting(key: prefix + "candidateUsers", value: .feel("users"), form: .names),
                JobSetting(key: prefix + "dueDate", value: .feel("due"), form: .date),
            ]
        )
        #expect(
            task.job?.headers == [
                TaskHeader(key: prefix + "candidateGroups", value: "[\"sales\"]"),
                TaskHeader(key: prefix + "followUpDate", value: "2027-02-28T12:00:00Z"),
            ]
        )
    }

    @Test(arguments: ["r", "a.b.c"]) func `the result of a script is a variable or an entry of one`(
        path: String
    ) throws {
        let script = "<zeebe:script expression=\"=1\" resultVariable=\"\(path)\"/>"

        let task = try Self.element("t", TestModels.extended("scriptTask", "id=\"t\"", script))

        #expect(task.script?.resultVariable == path.split(separator: ".").map(String.init))
    }

    @Test(arguments: [60_000, 132_439, 500_000]) func `attributes may hold whole examples`(size: Int) throws {
        let example = String(repeating: "x", count: size)
        let task = try Self.element(
            "t",
            TestModels.extended(
                "serviceTask",
                "id=\"t\"",
                """
                <zeebe:properties><zeebe:property name="camundaModeler:exampleOutputJson" value="\(example)"/></zeebe:properties>
                <zeebe:taskDefinition type="t"/><zeebe:taskHeaders><zeebe:header key="k" value="\(example)"/></zeebe:taskHeaders>
                <zeebe:ioMapping><zeebe:input source="\(example)" target="a"/><zeebe:input source="=&quot;\(example)&quot;" \
                target="b"/></zeebe:ioMapping>
                """
            )
        )

        #expect(task.job?.headers.first?.value.utf8.count == size)
        #expect(task.inputMappings.count == 2)
    }

    @Test func `a user task with its marker keeps its settings`() throws {
        let task = try Self.element(
            "t",
            TestModels.extended(
                "userTask",
                "id=\"t\"",
                """
                <zeebe:userTask/><zeebe:assignmentDefinition assignee="=boss" candidateUsers="a,b"/>
                <zeebe:taskSchedule dueDate="2027-02-28T12:00:00+01:00" followUpDate="=now()"/>
                <zeebe:priorityDefinition priority="70"/><zeebe:formDefinition externalReference="f"/>
                """
            )
        )

        #expect(task.job == nil)
        var expected = UserTaskDefinition()
        expected.assignee = .feel("boss")
        expected.candidateUsers = .literal("a,b")
        expected.dueDate = .literal("2027-02-28T12:00:00+01:00")
        expected.followUpDate = .feel("now()")
        expected.priority = .literal("70")
        expected.externalFormReference = .literal("f")
        #expect(task.userTask == expected)
    }

    @Test func `a script task has a script or a job`() throws {
        let script = "<zeebe:script expression=\"=1 + 1\" resultVariable=\"r\"/>"

        let scripted = try Self.element("t", TestModels.extended("scriptTask", "id=\"t\"", script))
        let worked = try Self.element("t", TestModels.extended("scriptTask", "id=\"t\"", TestModels.job))

        #expect(scripted.script == ScriptDefinition(expression: .feel("1 + 1"), resultVariable: ["r"]))
        #expect(scripted.job == nil)
        #expect(worked.script == nil)
        #expect(worked.job?.type == .literal("work"))
    }

    @Test func `a call activity propagates all variables unless told otherwise`() throws {
        let plain = "<zeebe:calledElement processId=\"child\"/>"
        let tagged = """
            <zeebe:calledElement processId="=id" propagateAllChildVariables="false" propagateAllParentVariables="0" \
            bindingType="versionTag" versionTag="v1"/>
            """

        let first = try Self.element("t", TestModels.extended("callActivity", "id=\"t\"", plain))
        let second = try Self.element("t", TestModels.extended("callActivity", "id=\"t\"", tagged))

        #expect(first.calledElement == CalledElementDefinition(processID: .literal("child")))
        #expect(
            second.calledElement
                == CalledElementDefinition(
                    processID: .feel("id"),
                    propagateAllChildVariables: false,
                    propagateAllParentVariables: false,
                    bindingType: .versionTag,
                    versionTag: .literal("v1")
                )
        )
    }

    @Test func `a message has a key where something waits and none where something starts`() throws {
        let definitions = TestModels.message("m", "arrived", key: "=order.id")
        let start = TestModels.event("startEvent", "id=\"ms\"", "messageEventDefinition messageRef=\"m\"")
        let wait = "<bpmn:receiveTask id=\"t\" messageRef=\"m\"/>"

        #expect(
            try Self.element("ms", start, definitions: definitions).event
                == .message(MessageDefinition(name: .literal("arrived"), correlationKey: nil))
        )
        #expect(
            try Self.element("t", wait, definitions: definitions).message
                == MessageDefinition(name: .literal("arrived"), correlationKey: .feel("order.id"))
        )
    }

    @Test(arguments: ["startEvent", "intermediateCatchEvent", "intermediateThrowEvent", "endEvent"])
    func `a signal has a name wherever it is thrown or waited for`(tag: String) throws {
        let definitions = "<bpmn:signal id=\"g\" name=\"harvest\"/>"
        let event = TestModels.event(tag, "id=\"x\"", "signalEventDefinition signalRef=\"g\"")

        #expect(
            try Self.element("x", event, definitions: definitions).event
                == .signal(SignalDefinition(name: .literal("harvest")))
        )
    }

    @Test func `an event sub-process has an event that interrupts unless told otherwise`() throws {
        func start(_ attributes: String, _ definition: String) throws -> Element {
            try Self.element(
                "hs",
                "<bpmn:subProcess id=\"h\" triggeredByEvent=\"true\">"
                    + TestModels.event("startEvent", "id=\"hs\" \(attributes)", definition) + "</bpmn:subProcess>",
                definitions: TestModels.message("m", "=name", key: "=id")
            )
        }

        let message = try start("", "messageEventDefinition messageRef=\"m\"")
        #expect(message.isInterrupting)
        // It is waited for inside an instance, which has variables.
        #expect(message.event == .message(MessageDefinition(name: .feel("name"), correlationKey: .feel("id"))))
        #expect(try start("", "errorEventDefinition").event == .error(ErrorDefinition(code: nil)))
        let open = try start("isInterrupting=\"false\"", "messageEventDefinition messageRef=\"m\"")
        #expect(!open.isInterrupting)
    }

    @Test func `an error without a code catches every code`() throws {
        let boundary =
            TestModels.service
            + TestModels.event("boundaryEvent", "id=\"b\" attachedToRef=\"t\"", "errorEventDefinition")
        let specific =
            TestModels.service
            + TestModels.event("boundaryEvent", "id=\"b\" attachedToRef=\"t\"", "errorEventDefinition errorRef=\"e\"")
        let error = "<bpmn:error id=\"e\" errorCode=\"E1\"/>"

        #expect(try Self.element("b", boundary).event == .error(ErrorDefinition(code: nil)))
        #expect(
            try Self.element("b", specific, definitions: error).event == .error(ErrorDefinition(code: .literal("E1")))
        )
    }

    @Test func `flows keep file order, and the default flow needs no condition`() throws {
        let model = try TestModels.parse(
            TestModels.service + "<bpmn:exclusiveGateway id=\"g\" default=\"f3\"/><bpmn:endEvent id=\"e\"/>"
                + TestModels.flow("f1", "s", "g") + TestModels.flow("f2", "g", "t", "\n  =a &gt; 1 \n")
                + TestModels.flow("f3", "g", "e", "=ignored") + TestModels.flow("f4", "g", "t", "<![CDATA[=b < 2]]>")
        )

        let gateway = model.elements[try #require(model.index(of: "g"))]
        #expect(gateway.outgoing.map { model.flows[$0].id } == ["f2", "f3", "f4"])
        #expect(gateway.outgoing.map { model.flows[$0].condition } == [.feel("a > 1"), nil, .feel("b < 2")])
        #expect(gateway.defaultFlow.map { model.flows[$0].id } == "f3")
    }

    static let timers: [(String, String, String)] = [
        ("startEvent", "timeCycle", "R/PT1H"),
        ("startEvent", "timeCycle", "R5/2027-01-31T12:00:00Z/P1D"),
        ("startEvent", "timeCycle", "R5/2027-01-31T12:00:00@Europe/Berlin/P1D"),
        ("startEvent", "timeCycle", "=cycle(duration(\"PT1H\"))"),
        ("startEvent", "timeCycle", "0 0 9 * * MON-FRI"),
        ("startEvent", "timeCycle", "@daily"),
        ("startEvent", "timeDate", "2027-01-31T12:00:00Z"),
        ("startEvent", "timeDate", "2027-01-31T12:00Z"),
        ("startEvent", "timeDate", "2027-01-31T12:00:00@Europe/Berlin"),
        ("startEvent", "timeDate", "2028-02-29T12:00:00.123-05:30"),
        ("intermediateCatchEvent", "timeDate", "2027-01-31T12:00:00+01:00[Europe/Berlin]"),
        ("intermediateCatchEvent", "timeDuration", "PT0.5S"),
        ("intermediateCatchEvent", "timeDuration", " P1Y2M3DT4H5M6S\n"),
        ("intermediateCatchEvent", "timeDuration", "P2W"),
        ("intermediateCatchEvent", "timeDuration", "-PT5M"),
        ("intermediateCatchEvent", "timeDuration", "=wait"),
    ]

    @Test(arguments: timers)
    func `a timer of an allowed form is read`(tag: String, kind: String, text: String) throws {
        let event = try Self.element("x", TestModels.timer(tag, "id=\"x\"", kind, text)).event

        guard case .timer(let timer)? = event else {
            Issue.record("expected a timer, but got \(String(describing: event))")
            return
        }
        let written = text.trimmingPrefix { $0.isWhitespace }.split(whereSeparator: \.isNewline).first.map(String.init)
        let expected: ModelExpression = text.hasPrefix("=") ? .feel(String(text.dropFirst())) : .literal(written ?? "")
        #expect(timer.expression == expected)
        #expect("time" + timer.kind.rawValue == kind.lowercased())
    }

    @Test(arguments: [
        ("R/PT30S", 1), ("R/PT30s", 6), ("R/2027-01-31T12:00:00@Europe/Berlin/P1D", 1), ("=\"R/PT30s\"", 1),
    ])
    func `a timer in lower case waits for nodes that can read it`(text: String, level: Int) throws {
        let model = try TestModels.parse(TestModels.timer("startEvent", "id=\"x\"", "timeCycle", text))
        #expect(Int(model.featureLevel) == level)
    }

    @Test func `a non-interrupting boundary timer may repeat`() throws {
        let event = try Self.element(
            "b",
            TestModels.service
                + TestModels.timer(
                    "boundaryEvent",
                    "id=\"b\" attachedToRef=\"t\" cancelActivity=\"false\"",
                    "timeCycle",
                    "R3/PT1M"
                )
        )

        #expect(!event.isInterrupting)
        #expect(event.event == .timer(TimerDefinition(kind: .cycle, expression: .literal("R3/PT1M"))))
    }

    static let loops: [String] = [
        // A service task waits.
        "<bpmn:task id=\"a\"/>" + TestModels.service + TestModels.flow("f1", "a", "t")
            + TestModels.flow("f2", "t", "a"),
        // A sub-process waits when something inside it does.
        "<bpmn:task id=\"a\"/><bpmn:subProcess id=\"u\"><bpmn:startEvent id=\"us\"/>\(TestModels.service)</bpmn:subProcess>"
            + TestModels.flow("f1", "a", "u") + TestModels.flow("f2", "u", "a"),
        // A diamond is no loop.
        "<bpmn:parallelGateway id=\"a\"/><bpmn:task id=\"b\"/><bpmn:task id=\"c\"/><bpmn:parallelGateway id=\"d\"/>"
            + TestModels.flow("f1", "a", "b") + TestModels.flow("f2", "a", "c") + TestModels.flow("f3", "b", "d")
            + TestModels.flow("f4", "c", "d"),
    ]

    @Test(arguments: loops)
    func `a loop that waits and a join of branches are accepted`(body: String) throws {
        #expect(throws: Never.self) { try TestModels.parse(body) }
    }
}
