import FEEL
import Foundation
import Testing
import TimeZones
import XMLReading

@testable import DMN

/// Runs the DMN Technology Compatibility Kit. `TCK_ONLY` limits it to the folders whose names contain that text.
struct TCKTests {
    /// `../shared` beside the package, or what THALWEG_SHARED names.
    private static let root: String = {
        let package = #filePath.split(separator: "/", omittingEmptySubsequences: false).dropLast(4)
        let shared = ProcessInfo.processInfo.environment["THALWEG_SHARED"]
        return (shared ?? package.dropLast().joined(separator: "/") + "/shared") + "/testdata/dmn-tck/TestCases"
    }()

    /// Level 3 cases that fail, by cause. A name is a folder, or a folder and a case.
    private static let knownFailures: [String: [String]] = [
        "functions written in Java": ["0076-feel-external-java"]
    ]

    private static let environment = FEELEnvironment(
        nowEpochMilliseconds: 1_700_000_000_000,
        timeZoneRules: SystemTimeZones()
    )

    @Test(
        .enabled(
            if: [root, "/usr/share/zoneinfo/Europe/Paris"].allSatisfy(FileManager.default.fileExists(atPath:)),
            "optional: needs ../shared/testdata/dmn-tck and zone files"
        )
    )
    func `every case of the TCK passes, except the known ones of level 3`() throws {
        let only = ProcessInfo.processInfo.environment["TCK_ONLY"]
        for (level, size) in [(2, 116), (3, 3275)] {
            let path = "\(Self.root)/compliance-level-\(level)"
            let known = level == 2 ? [] : Self.knownFailures.values.flatMap { $0 }
            var (total, failed) = (0, 0)
            for folder in try FileManager.default.contentsOfDirectory(atPath: path).sorted()
            where only.map({ folder.contains($0) }) ?? true {
                let results = try Self.run("\(path)/\(folder)")
                let failures = results.filter { $0.failure != nil }
                total += results.count
                failed += failures.count
                if !failures.isEmpty { print("TCK \(folder): \(failures.count) of \(results.count) failed") }
                for (id, failure) in failures where !known.contains(folder) && !known.contains("\(folder) \(id)") {
                    Issue.record("\(folder) \(id): \(failure ?? "")")
                }
            }
            print("TCK level \(level): \(total - failed) passed, \(failed) failed, 0 skipped")
            #expect(only != nil || total >= size)
        }
    }

    private static func run(_ folder: String) throws -> [(id: String, failure: String?)] {
        let files = try FileManager.default.contentsOfDirectory(atPath: folder).sorted().map {
            DMNFile(name: $0, bytes: Array(try Data(contentsOf: URL(fileURLWithPath: "\(folder)/\($0)"))))
        }
        let models = files.filter { $0.name.hasSuffix(".dmn") }
        let namespace = "http://www.omg.org/spec/DMN/20160719/testcase"
        let format = XMLFormat(name: "TCK", root: "testCases", rootNamespaces: [namespace])
        return try files.filter { $0.name.hasSuffix(".xml") }.flatMap { file in
            let xml = try XMLReader.read(file.bytes, format: format)
            let name = xml.child(of: 0, "modelName").map { Source.trimmed(xml[$0].text) }
            let main = try #require(models.first { $0.name == name })
            let model = Result { try DecisionModel.parse(main, others: models, dialect: .standard) }
            return xml.children(of: 0, "testCase").map { test in
                do {
                    return (id: xml[test]["id"] ?? "", failure: Self.failure(of: test, xml, try model.get()))
                } catch {
                    return (id: xml[test]["id"] ?? "", failure: "\(error)")
                }
            }
        }
    }

    private static func failure(of test: Int, _ xml: XMLDocument, _ model: DecisionModel) -> String? {
        let inputs = FEELContext(xml.children(of: test, "inputNode").map { (xml[$0]["name"] ?? "", value($0, xml)) })
        let service = xml[test]["type"] == "decisionService" ? xml[test]["invocableName"] : nil
        for result in xml.children(of: test, "resultNode") {
            let name = xml[result]["name"] ?? ""
            guard let node = model.graph.nodes.first(where: { $0.name == service ?? name && $0.resourceName == nil })
            else { return "there is no '\(service ?? name)'" }
            let evaluation = model.evaluate(node.id, variables: inputs, environment: Self.environment)
            // A failure stands for null only where the case expects an error.
            if let failure = evaluation.failure, xml[result]["errorResult"] != "true" { return failure.message }
            var actual = evaluation.output
            if node.serviceOutputs.count > 1, case .context(let outputs) = actual { actual = outputs[name] ?? .null }
            let expected = xml.child(of: result, "expected").map { value($0, xml) } ?? .null
            guard !Self.matches(actual, expected) else { continue }
            return "\(name) = \(node.expressionText ?? "…") is \(actual), not \(expected) \(evaluation.warnings)"
        }
        return nil
    }

    /// The value inside an input, a component, an item or an expectation.
    private static func value(_ element: Int, _ xml: XMLDocument) -> FEELValue {
        let schema = "http://www.w3.org/2001/XMLSchema-instance\n"
        if let list = xml.child(of: element, "list"), xml[list][schema + "nil"] != "true" {
            return .list(xml[list].children.map { value($0, xml) })
        }
        let components = xml.children(of: element, "component")
        if !components.isEmpty {
            return .context(FEELContext(components.map { (xml[$0]["name"] ?? "", value($0, xml)) }))
        }
        guard let scalar = xml.child(of: element, "value"), xml[scalar][schema + "nil"] != "true" else { return .null }
        let text = Source.trimmed(xml[scalar].text)
        let parsed: FEELValue?
        switch xml[scalar][schema + "type"]?.split(separator: ":").last ?? "string" {
        case "string": parsed = .string(xml[scalar].text)
        case "boolean": parsed = .boolean(text == "true")
        case "date": parsed = FEELType.date.value(fromText: text)
        case "time": parsed = FEELType.time.value(fromText: text)
        case "dateTime": parsed = FEELType.dateTime.value(fromText: text)
        case "duration":
            parsed =
                FEELType.yearsMonthsDuration.value(fromText: text) ?? FEELType.daysTimeDuration.value(fromText: text)
        default: parsed = FEEL.Decimal(text).map(FEELValue.number)
        }
        return parsed ?? .string("unreadable: \(text)")
    }

    /// Equality, with numbers within 10^−8 because the kit gives only so many digits.
    private static func matches(_ actual: FEELValue, _ expected: FEELValue) -> Bool {
        switch (actual, expected) {
        case (.number(let left), .number(let right)):
            return left == right || abs(left.double - right.double) < 1e-8 * abs(right.double)
        case (.list(let left), .list(let right)):
            return left.count == right.count && zip(left, right).allSatisfy { matches($0, $1) }
        case (.context(let left), .context(let right)):
            return left.count == right.count
                && right.entries.allSatisfy { entry in left[entry.key].map { matches($0, entry.value) } ?? false }
        default: return actual == expected
        }
    }
}
