import Basics
import DMN
import FEEL
import Testing

struct ParsingTests {
    @Test(arguments: [
        (
            decision("d", table([["1", "1"], ["> >", "1"]])),
            "a.dmn:4:15: element 'r2': '> >' is not a valid FEEL test."
        ),
        (decision("d", literal("1 +")), "a.dmn:2:31: element 'd': '1 +' is not a valid FEEL expression."),
        (decision("d", table([["1"]])), "a.dmn:3:1: element 'r1': The rule has 1 input and 0 output entries"),
        (decision("d", table(#"hitPolicy="LAST""#, [])), "The hit policy 'LAST' is unknown."),
        (decision("d", table(#"hitPolicy="COLLECT" aggregation="AVG""#, [])), "The aggregation 'AVG' is unknown."),
        (decision("d", table(outputs: "", [])), "The table has no output."),
        (decision("d", table(outputs: "<output/><output/>", [])), "each needs a name of its own"),
        (decision("d", "", requires: ["e"]), "element 'd': '#e' refers to no decision element."),
        (decision("d", "", requires: ["e"]) + decision("e", "", requires: ["d"]), "'d' requires 'e' requires 'd'."),
        (decision("d", "") + decision("d", ""), "Another element has the id 'd'."),
        ("<decision/>", "This 'decision' element has no id."),
        (
            decision("d", #"<literalExpression expressionLanguage="groovy"><text>1</text></literalExpression>"#),
            "'groovy'"
        ),
        (decision("d", #"<functionDefinition kind="Java"/>"#), "Functions of the kind 'Java' cannot run"),
        (
            decision("d", String(repeating: "<list>", count: 40) + String(repeating: "</list>", count: 40)),
            "at most 32 deep"
        ),
        ("<decision>", "a.dmn:3:3: The XML is not well-formed"),
    ])
    func `a broken file is refused with its place`(elements: String, message: String) throws {
        let error = try #require(throws: DMNError.self) { try DecisionModel.parse(file(elements)) }
        #expect(error.description.contains(message), "\(error)")
    }

    /// As Camunda 7 wrote files: DMN 1.1, Java's types, results under their outputs' names, and a named input value.
    private static let old = """
        <?xml version="1.0" encoding="UTF-8"?>
        <definitions xmlns="http://www.omg.org/spec/DMN/20151101/dmn.xsd" xmlns:camunda="http://camunda.org/schema/1.0/dmn"
          id="menu" name="Menü" namespace="http://camunda.org/schema/1.0/dmn">
        <decision id="dish" name="Dish" camunda:historyTimeToLive="30"><decisionTable>
          <input camunda:inputVariable="n"><inputExpression typeRef="integer"><text>guests</text></inputExpression></input>
          <input><inputExpression typeRef="date"><text>day</text></inputExpression></input>
          <output name="course" typeRef="string"/>
          <rule><inputEntry><text>n &gt; 2 and
            n &lt; 9</text></inputEntry><inputEntry><text>&gt; date and time("2026-01-01T00:00:00")</text></inputEntry>
            <outputEntry><text><![CDATA["Käse"]]></text></outputEntry></rule>
        </decisionTable></decision>
        <decision id="d"><informationRequirement><requiredDecision href="#dish"/></informationRequirement>
          <literalExpression expressionLanguage="feel"><text>course + "!"</text></literalExpression></decision>
        </definitions>
        """

    @Test func `a Camunda 7 file works in every usual encoding and line ending`() throws {
        let utf16 = Array(("\u{FEFF}" + Self.old).utf16)
        let latin = Self.old.replacing("UTF-8", with: "ISO-8859-1").unicodeScalars.map { UInt8($0.value) }
        let forms: [[UInt8]] = [
            Array(Self.old.utf8), Array(("\u{FEFF}" + Self.old.replacing("\n", with: "\r\n")).utf8), latin,
            utf16.flatMap { [UInt8($0 & 255), UInt8($0 >> 8)] }, utf16.flatMap { [UInt8($0 >> 8), UInt8($0 & 255)] },
        ]
        for bytes in forms {
            let model = try DecisionModel.parse(DMNFile(name: "menu.dmn", bytes: bytes))
            #expect(model.name == "Menü")
            #expect(try model.run(#"{guests: 3, day: "2026-05-01T12:00:00"}"#).output == .string("Käse!"))
        }
    }

    private static let boxed = file(
        #"<itemDefinition name="t" isCollection="true"><itemComponent name="a"><typeRef>t</typeRef></itemComponent></itemDefinition>"#,
        #"<inputData id="in" name="x"><variable name="x" typeRef="number"/></inputData>"#,
        ##"<decisionService id="s" name="s"><outputDecision href="#e"/><inputData href="#in"/></decisionService>"##,
        decision("e", table(#"hitPolicy="PRIORITY""#, [["[1..5]", "x"], ["not(2)", "[x]"]])),
        decision(
            "d",
            """
            <context><contextEntry><variable name="a" typeRef="t"/><relation><column name="a"/><row>\(literal("[]"))</row>\
            </relation></contextEntry><contextEntry><for iteratorVariable="i"><in>\(literal("a"))</in><return><invocation>\
            \(literal("s"))<binding><parameter name="x"/>\(literal("e"))</binding></invocation></return></for>\
            </contextEntry></context>
            """,
            requires: ["e"],
            calls: ["s"]
        )
    )

    @Test func `a mutated file is refused with a place, or evaluates the same each time`() throws {
        #expect(try DecisionModel.parse(Self.boxed).run("{x: 3}").output == feel("[3]"))
        var random = SplitMix64(seed: 7)
        var (accepted, refused) = (0, 0)
        for round in 0..<1_000 {
            // Whole names and values are exchanged, because most changes of single bytes only break the XML.
            let seed = round % 2 == 0 ? Self.boxed.bytes : Array(Self.old.utf8)
            var parts = seed.split(separator: 0x22, omittingEmptySubsequences: false).map { Array($0) }
            for _ in 0...random.next(below: 3 as Int) {
                let (to, from) = (random.next(below: parts.count / 2), random.next(below: parts.count / 2))
                parts[2 * to + 1] = random.chance(20) ? [] : parts[2 * from + 1]
            }
            var bytes = Array(parts.joined(separator: [0x22]))
            if random.chance(30) { bytes[random.next(below: bytes.count)] = bytes[random.next(below: bytes.count)] }
            if random.chance(40) { Self.moveElement(in: &bytes, &random) }
            do throws(DMNError) {
                let model = try DecisionModel.parse(DMNFile(name: "a.dmn", bytes: bytes))
                accepted += 1
                _ = model.warnings()
                let scope = FEELContext([("x", .number(FEEL.Decimal(3 as Int64)))])
                for decision in model.decisions {
                    let runs = [true, false].map {
                        model.evaluate(decision.id, variables: scope, environment: FEELEnvironment(), trace: $0)
                    }
                    #expect(runs[0].failure == runs[1].failure && runs[0].output.typeName == runs[1].output.typeName)
                }
            } catch {
                refused += 1
                #expect(!error.findings.isEmpty && error.findings.allSatisfy { $0.line > 0 })
            }
        }
        #expect(accepted > 100 && refused > 100)
    }

    /// Removes a whole element, and may put it back elsewhere.
    private static func moveElement(in bytes: inout [UInt8], _ random: inout SplitMix64) {
        let tags = bytes.indices.dropLast().filter { bytes[$0] == 0x3C }
        let start = tags[random.next(below: tags.count)]
        let name = bytes[(start + 1)...].prefix { $0 > 0x40 }
        guard let end = bytes[start...].firstRange(of: [0x3C, 0x2F] + name + [0x3E])?.upperBound else { return }
        let element = Array(bytes[start..<end])
        bytes.removeSubrange(start..<end)
        let places = bytes.indices.filter { bytes[$0] == 0x3C }
        if random.chance(70), let place = places.randomElement(using: &random) {
            bytes.insert(contentsOf: element, at: place)
        }
    }
}
