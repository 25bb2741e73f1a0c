import Basics
import RaftCore
import ReplicaCore
import Testing

@testable import ProcessEngine

/// Too large is said by what a request brings along.
@Suite struct SizeTests {
    @Test func `too much is refused before it is executed`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        let index = harness.storage.lastIndex
        let names = (0...CommandSize.variableLimit).map { VariableDocument.Entry(name: "v\($0)", value: [0x31]) }
        let many = Command.createInstance(
            .init(definition: .processID("p", version: nil), variables: VariableDocument(names))
        )
        let large = ReplicaHarness.create("\"" + String(repeating: "x", count: CommandSize.variableBytes) + "\"")

        for command in [many, large] {
            let rejection = try #require(harness.rejection(try harness.submit(command)))
            #expect(rejection.code == .invalidArgument)
            #expect(rejection.reason.contains("A request takes"))
        }
        #expect(harness.storage.lastIndex == index)
    }

    private static func resource(bytes: Int) -> DeploymentResource {
        let text = ReplicaHarness.oneTask
        let padding = "<!--" + String(repeating: "x", count: bytes - text.utf8.count - 7) + "-->"
        return DeploymentResource(name: "p.bpmn", content: Array((text + padding).utf8))
    }

    @Test func `the files of a deployment count once`() throws {
        let harness = try ReplicaHarness(group: 0)
        let resource = Self.resource(bytes: CommandSize.deploymentBytes - 100)

        let id = try harness.submit(.deploy(resources: [resource], tenantID: defaultTenantID))

        #expect(harness.rejection(id) == nil)
        let transfer = try #require(harness.transfers.first)
        guard case .definitions(let definitions, let resources) = transfer.content else { return }
        #expect(definitions.count == 1)
        #expect(resources.map(\.content) == [resource.content])
        // The other group takes it over in one entry as well.
        let target = try ReplicaHarness()
        try target.step([.scheduled(.receive(transfer.content, sourceGroup: 0, sequence: 1))])
        #expect(target.acknowledgements == [1])
    }

    @Test func `a deployment that fits into no entry is refused before it is read`() throws {
        let harness = try ReplicaHarness(group: 0)
        let resource = DeploymentResource(name: "p.bpmn", content: Array(repeating: 0, count: 5 << 20))

        let id = try harness.submit(.deploy(resources: [resource], tenantID: defaultTenantID))

        let rejection = try #require(harness.rejection(id))
        #expect(rejection.reason.contains("A deployment takes files of at most \(CommandSize.deploymentBytes) bytes"))
    }

    @Test func `what was executed before is not called unexecuted when its batch is refused`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        let known = try harness.submit(ReplicaHarness.create, key: "k")
        try harness.save()
        harness.state.writesLeft = 0
        let other = harness.newRequest()

        try harness.step([
            harness.submission(known, ReplicaHarness.create), harness.submission(other, ReplicaHarness.create),
        ])

        #expect(harness.isRefused(other))
        #expect(harness.isUnknown(known))
    }
}
