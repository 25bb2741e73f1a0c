import BPMNModel
import ProcessEngine
import StateStore
import Testing

/// Reads models as a version would that gives elements and flows in another order.
private struct ReversingModelReader: ModelReader {
    func models(in content: [UInt8], resourceName: String) throws(Rejection) -> [ProcessModel] {
        try TestModelReader().models(in: content, resourceName: resourceName).map { model in
            let elements = model.elements.map(\.id)
            return model.arranged(
                elements: elements.prefix(1) + elements.dropFirst().reversed(),
                flows: model.flows.map(\.id).reversed()
            ) ?? model
        }
    }
}

@Suite struct LayoutTests {
    private static func restart(_ engine: EngineHarness, limits: EngineLimits = EngineLimits()) throws {
        try engine.instances.restart(EngineEnvironment(modelReader: ReversingModelReader(), limits: limits))
    }

    @Test func `a join goes on although a later version reads the model in another order`() throws {
        try scenario("parallel") { engine in
            let instance = try engine.start("parallel")
            try engine.work("a")
            #expect(try StateDump.count("taken_flow", engine.state) == 1)

            try Self.restart(engine)
            try engine.work("b")
            try engine.work("after")

            #expect(try engine.instanceState(instance) == .completed)
            #expect(try StateDump.count("taken_flow", engine.state) == 0)
        }
    }

    @Test func `a long chain goes on although a later version reads the model in another order`() throws {
        var limits = EngineLimits()
        limits.stepsPerCommand = 3
        try scenario("long-chain", limits: limits) { engine in
            engine.continuesChains = false
            let instance = try engine.start("long-chain", ["n": "0"])
            #expect(try engine.instanceState(instance) == .active)

            try Self.restart(engine, limits: limits)
            try engine.continueChains()

            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.variables(of: instance) == ["n": "40"])
        }
    }

    @Test func `a refused first instance leaves no layout behind, and the next one makes it`() throws {
        try scenario("service-task") { engine in
            let command = Command.CreateInstance(
                definition: .processID("service-task", version: nil),
                startElementIDs: ["nowhere"]
            )
            _ = try engine.refusal(of: .createInstance(command))

            _ = try engine.start("service-task")

            #expect(try StateDump.count("process_layout", engine.state) == 1)
        }
    }

    @Test func `an order with other elements is none`() throws {
        let content = try EngineHarness.resource("parallel").content
        let model = try TestModelReader().models(in: content, resourceName: "parallel.bpmn")[0]
        let (elements, flows) = (model.elements.map(\.id), model.flows.map(\.id))

        #expect(model.arranged(elements: elements, flows: flows) == model)
        #expect(model.arranged(elements: elements.dropLast() + ["other"], flows: flows) == nil)
        #expect(model.arranged(elements: elements.dropLast() + elements.prefix(1), flows: flows) == nil)
        #expect(model.arranged(elements: elements.reversed(), flows: flows) == nil)
        #expect(model.arranged(elements: elements, flows: Array(flows.dropLast())) == nil)
        let turned = model.arranged(elements: elements, flows: flows.reversed())
        #expect(turned != model && turned?.arranged(elements: elements, flows: flows) == model)
    }
}
