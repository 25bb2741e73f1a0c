import ProcessEngine
import Records
import StateStore
import Testing

/// Changes that are only tried.
@Suite struct RehearsalTests {
    /// What a change would come to; nothing may be left of it.
    private func forecast(_ change: Command.RehearseChange, _ engine: EngineHarness) throws -> Answer.ChangeForecast {
        let before = try StateDump(engine.state)
        let rehearsal = try #require(#expect(throws: Rehearsal.self) { try engine.send(.rehearse(change)) })
        #expect(try StateDump(engine.state) == before)
        return try #require(rehearsal.answer.forecast)
    }

    @Test func `a modification is tried up to where the instance waits again`() throws {
        try scenario("two-tasks") { engine in
            let instance = try engine.start("two-tasks")

            let moved = try forecast(.init(instance, .init(move: [.init(.element("first"), to: "second")])), engine)
            let ended = try forecast(.init(instance, .init(move: [.init(.element("first"), to: "end")])), engine)

            #expect(moved.activated == ["second"] && moved.terminated == ["first"] && !moved.endsInstance)
            #expect(ended.endsInstance && ended.terminated.contains("first"))
            #expect(try engine.active(instance) == ["first"])
            let wrong = Command.rehearse(.init(instance, .init(activate: [.init("nowhere")])))
            #expect(try engine.refusal(of: wrong).code == .invalidArgument)
        }
    }

    @Test func `the work that was done is known`() throws {
        try scenario("two-tasks") { engine in
            let instance = try engine.start("two-tasks")
            let change = Command.rehearse(.init(instance, .init(move: [.init(.element("first"), to: "end")])))

            let rehearsal = try #require(#expect(throws: Rehearsal.self) { try engine.send(change) })

            #expect(rehearsal.work > 1)
        }
    }

    @Test func `a migration says what elements become`() throws {
        try scenario("two-tasks") { engine in
            let instance = try engine.start("two-tasks")
            let definition = try #require(try engine.state.processInstance(instance)?.definitionKey)
            let mappings = [MappingInstruction("first", to: "second")]

            let found = try forecast(
                .init(instance, .init(.migrate, definitionKey: definition, mappings: mappings)),
                engine
            )

            #expect(found.migrated == mappings && found.activated.isEmpty && found.terminated.isEmpty)
            let unmapped = Command.rehearse(.init(instance, .init(.migrate, definitionKey: definition)))
            #expect(try engine.refusal(of: unmapped).reason.contains("'first'"))
        }
    }

    @Test func `a cancellation ends everything`() throws {
        try scenario("two-tasks") { engine in
            let instance = try engine.start("two-tasks")

            #expect(try forecast(.init(instance, .init(.cancel)), engine).endsInstance)
            #expect(try engine.instanceState(instance) == .active)
        }
    }

    @Test func `a forecast comes back as it was`() throws {
        var forecast = Answer.ChangeForecast()
        forecast.activated = ["a", ""]
        forecast.terminated = ["b"]
        forecast.migrated = [.init("c", to: "d")]
        forecast.incidents = [.init(elementID: "e", message: "m")]
        forecast.endsInstance = true
        var writer = ByteWriter()
        forecast.write(to: &writer)
        var reader = ByteReader(writer.bytes)

        #expect(try Answer.ChangeForecast(from: &reader) == forecast)
    }
}
