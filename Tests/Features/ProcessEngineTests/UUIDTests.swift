import Foundation
import ProcessEngine
import Testing

/// `uuid()` never gives the same twice.
@Suite struct UUIDTests {
    private static let model = """
        <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" \
        xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="t">\
        <process id="u" isExecutable="true"><startEvent id="s"/><parallelGateway id="f"/><parallelGateway id="j"/>\
        <serviceTask id="a"><extensionElements><zeebe:taskDefinition type="work"/><zeebe:ioMapping>\
        <zeebe:output source="=uuid()" target="a"/></zeebe:ioMapping></extensionElements></serviceTask>\
        <serviceTask id="b"><extensionElements><zeebe:taskDefinition type="work"/><zeebe:ioMapping>\
        <zeebe:output source="=uuid()" target="b"/></zeebe:ioMapping></extensionElements></serviceTask>\
        <serviceTask id="c"><extensionElements><zeebe:taskDefinition type="last"/></extensionElements></serviceTask>\
        <endEvent id="e"/><sequenceFlow id="f1" sourceRef="s" targetRef="f"/>\
        <sequenceFlow id="f2" sourceRef="f" targetRef="a"/><sequenceFlow id="f3" sourceRef="f" targetRef="b"/>\
        <sequenceFlow id="f4" sourceRef="a" targetRef="j"/><sequenceFlow id="f5" sourceRef="b" targetRef="j"/>\
        <sequenceFlow id="f6" sourceRef="j" targetRef="c"/><sequenceFlow id="f7" sourceRef="c" targetRef="e"/>\
        </process></definitions>
        """

    @Test func `two completions in one millisecond that make no key have different UUIDs`() throws {
        try scenario("service-task") { engine in
            try engine.deploy([DeploymentResource(name: "u.bpmn", content: Array(Self.model.utf8))])
            var found: Set<String> = []
            var instances: [Key] = []
            // The variables are there already and both flows wait at the join: nothing here needs a key.
            for _ in 0..<20 { instances.append(try engine.start("u", ["a": "1", "b": "2"])) }
            for job in try engine.activate("work") { try engine.complete(job.key) }

            for instance in instances {
                let variables = try engine.variables(of: instance)
                for name in ["a", "b"] { found.insert(try #require(variables[name])) }
            }

            #expect(found.count == 40)
        }
    }
}
