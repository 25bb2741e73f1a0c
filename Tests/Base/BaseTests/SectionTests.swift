import CommandParsing
import Testing

private struct Oven: ParsableArguments {
    @Option(help: ArgumentHelp("Degrees.").within(50...250)) var heat: Int?
}

private struct Mixer: ParsableArguments {
    @Option(help: ArgumentHelp("Level.").within(1...3)) var speed = 1
}

private struct Kitchen: ParsableCommand {
    let sections = OptionSections([OptionSection("Oven", Oven.self), OptionSection("mixer", Mixer.self)])
}

@Suite struct SectionTests {
    @Test func `sections are filled, and are in the order of their titles`() throws {
        let kitchen = try Kitchen.parse(["--heat", "250"])

        #expect(kitchen.sections[Oven.self].heat == 250)
        #expect(kitchen.sections[Mixer.self].speed == 1)
        #expect(kitchen.sections.members.count == 2)
        #expect(try Kitchen.parse([]).sections[Oven.self].heat == nil)
        #expect(Kitchen.optionSummaries.map(\.name) == ["speed", "heat"])
    }

    @Test(arguments: [("heat", "--heat must be between 50 and 250."), ("speed", "--speed must be between 1 and 3.")])
    func `a value outside its range is refused`(name: String, message: String) {
        let error = #expect(throws: ValidationError.self) { try Kitchen.filled(with: [name: ["4"]]) }

        #expect(error?.description == message)
    }
}
