import BPMNModel
import BPMNParsing
import Testing

/// Thalweg's own extensions in drawn models.
@Suite struct AdditionTests {
    private func parse(_ addition: String) throws(BPMNError) -> Element {
        let file = TestModels.file(
            """
            <bpmn:process id="p" isExecutable="true" xmlns:t="urn:thalweg:bpmn:1"><bpmn:startEvent id="s"/>
            <bpmn:serviceTask id="t"><bpmn:extensionElements><zeebe:taskDefinition type="a"/>\(addition)
            </bpmn:extensionElements></bpmn:serviceTask><bpmn:sequenceFlow id="f" sourceRef="s" targetRef="t"/>
            </bpmn:process>
            """
        )
        return try BPMNParser.parse(Array(file.utf8), resourceName: "a.bpmn").processes[0].elements[2]
    }

    @Test func `a policy's waits stay below its cap however many attempts there were`() throws {
        let policy = try #require(
            try self.parse(#"<t:jobPolicy delay="PT2S" factor="100" maxDelay="1h"/>"#).job?.policy
        )

        #expect(
            [0, 1, 2, .max].map { policy.wait(afterAttempt: $0, chance: 1) } == [2_000, 2_000, 200_000, 3_600_000]
        )
    }

    @Test(arguments: [
        #"<t:jobPolicy delay="soon"/>"#, #"<t:jobPolicy factor="nan"/>"#, #"<t:jobPolicy jitter="1.5"/>"#,
        #"<t:concurrency limit="2"/>"#, #"<t:input name="a"/>"#, "<t:result/>", "<t:unheardOf/>",
    ])
    func `what is wrong, unknown or out of place is refused`(addition: String) {
        let error = #expect(throws: BPMNError.self) { try self.parse(addition) }

        #expect(error?.findings.map(\.rule) == [.thalwegExtension])
    }
}
