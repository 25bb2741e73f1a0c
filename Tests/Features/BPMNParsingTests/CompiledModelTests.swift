import BuiltInJobs
import Bundles
import Foundation
import Testing

/// The models that bundles become, and what the documentation says of them.
@Suite struct CompiledModelTests {
    private static let docs = (0..<4).reduce(URL(filePath: #filePath).resolvingSymlinksInPath()) { url, _ in
        url.deletingLastPathComponent()
    }.appending(path: "docs")

    private static func text(_ path: String) throws -> String {
        try String(contentsOf: Self.docs.appending(path: path), encoding: .utf8)
    }

    /// The example file, and the YAML of the reference, to which only a name is added.
    private static func examples() throws -> [String] {
        let parts = try Self.text("reference/bundles.md").components(separatedBy: "```yaml\n").dropFirst()
        return try [Self.text("examples/nightly-prices.bundle.yaml")]
            + parts.map { $0.components(separatedBy: "```")[0] }.map { $0.hasPrefix("name:") ? $0 : "name: a\n" + $0 }
    }

    private func model(_ text: String) throws -> [UInt8] {
        try CompiledBundle.compile(Array(text.utf8), fileName: "a.bundle.yaml", jobs: BuiltInJobs.declarations).model
    }

    @Test func `a model gives back its file byte for byte`() throws {
        let file = "\u{FEFF}# <&amp;> ]]> ü\r\nname: a\r\nsteps:\r\n  - shell: \"a < b && c\"\t\r\n"

        #expect(CompiledBundle.source(in: try self.model(file)) == Array(file.utf8))
        #expect(CompiledBundle.source(in: Array(try Self.text("examples/one-task.bpmn").utf8)) == nil)
    }

    @Test func `the model of a dry run reaches nothing but runners that know dry runs`() throws {
        let plugin = "name: a\nsteps: [{id: hello, acme.hello: {name: Ada}}, {id: b, set: =hello.text}]"
        let effects = ["<callActivity", "<userTask", "<receiveTask", "thalweg:serviceNode", "<message "]
        for file in try Self.examples() + [plugin] {
            let jobs = BuiltInJobs.declarations
            let bytes = try CompiledBundle.dryRunModel(of: Array(file.utf8), fileName: "a.bundle.yaml", jobs: jobs)
            let model = String(decoding: bytes, as: UTF8.self)
            let types = model.components(separatedBy: "<zeebe:taskDefinition type=\"").dropFirst()
            let found = effects.filter { model.contains($0) } + types.filter { !$0.hasPrefix("thalweg:dry-run") }

            #expect(found.isEmpty, "\(file)")
        }
    }

    @Test func `the published schema is the one that the program has`() throws {
        let schema = BundleSchema.text(jobs: BuiltInJobs.declarations)
        if ProcessInfo.processInfo.environment["THALWEG_REWRITE_GOLDEN"] == "1" {
            try Data(schema).write(to: Self.docs.appending(path: "reference/bundle.schema.json"))
        }

        let isCurrent = Array(try Self.text("reference/bundle.schema.json").utf8) == schema
        #expect(isCurrent, "Run this test with THALWEG_REWRITE_GOLDEN=1")
    }

    @Test func `every example compiles, to the same bytes each time`() throws {
        let examples = try Self.examples()

        #expect(examples.count > 8)
        for example in examples { #expect(try self.model(example) == self.model(example)) }
    }

    @Test func `everything is drawn, nothing covers anything else, and lines lead from edge to edge`() throws {
        let crowded = """
            name: crowded
            timeout: 1h
            steps:
              - race: [{call: a, timeout: 1m, undo: [job: b, job: c]}, {fail: A, if: true}, fail: B]
              - {id: d, approval: {}, timeout: 1m, undo: [job: e], if: true, else: [fail: C], finally: [wait: 1s]}
              - parallel: [{job: f, onError: [fail: D]}, {job: g, if: true}]
            onError: {codes: [A], steps: [job: h]}
            """
        for example in try Self.examples() + [crowded] {
            #expect(Diagram(String(decoding: try self.model(example), as: UTF8.self)).faults() == [], "\(example)")
        }
    }
}

/// A model's diagram, read back from its text, which has one element a line.
private struct Diagram {
    private struct Box {
        var x: ClosedRange<Int>
        var y: ClosedRange<Int>

        func meets(_ other: Box) -> Bool { self.x.overlaps(other.x) && self.y.overlaps(other.y) }
        func holds(_ other: Box) -> Bool {
            other.x.clamped(to: self.x) == other.x && other.y.clamped(to: self.y) == other.y
        }
    }

    private var boxes: [String: Box] = [:]
    private var points: [String: [Box]] = [:]
    private var ends: [String: [String]] = [:]
    /// The sub-process or process around each element and flow.
    private var parents: [String: String] = [:]
    private var hosts: [String: String] = [:]

    init(_ model: String) {
        var (scopes, drawn) = (["process"], "")
        for line in model.components(separatedBy: "\n") {
            let pieces = line.components(separatedBy: "\"")
            func value(_ name: String) -> String? {
                pieces.dropLast().firstIndex { $0.hasSuffix(" \(name)=") }.map { pieces[$0 + 1] }
            }
            let tag = line.drop { $0 != "<" }.dropFirst().prefix { $0 != " " && $0 != ">" }
            drawn = value("bpmnElement") ?? drawn
            if let x = value("x").flatMap({ Int($0) }), let y = value("y").flatMap({ Int($0) }) {
                let size = ["width", "height"].map { Int(value($0) ?? "") ?? 0 }
                let box = Box(x: x...x + size[0], y: y...y + size[1])
                if tag == "di:waypoint" { self.points[drawn, default: []].append(box) }
                if tag == "dc:Bounds", self.boxes[drawn] == nil { self.boxes[drawn] = box }
            }
            if tag == "/subProcess" { scopes.removeLast() }
            guard let id = value("id"), !tag.contains(":"),
                !["definitions", "process", "error", "message"].contains(tag)
            else { continue }
            self.parents[id] = scopes.last
            self.hosts[id] = value("attachedToRef")
            if let source = value("sourceRef"), let target = value("targetRef") { self.ends[id] = [source, target] }
            if tag == "subProcess" { scopes.append(id) }
        }
    }

    func faults() -> [String] {
        var faults = self.parents.count < 3 ? ["nothing was read"] : []
        for (id, parent) in self.parents {
            let beside = self.boxes.filter { self.parents[$0.key] == parent && $0.key != id }
            var covered = self.boxes[id].map { [$0] } ?? []
            var touched = self.hosts[id].map { [$0] } ?? self.hosts.filter { $0.value == id }.map(\.key)
            if let ends = self.ends[id], let points = self.points[id] {
                touched = ends
                covered = zip(points, points.dropFirst()).map { a, b in
                    let (xs, ys) = (
                        [a.x.lowerBound, b.x.lowerBound].sorted(), [a.y.lowerBound, b.y.lowerBound].sorted()
                    )
                    return Box(x: xs[0]...xs[1], y: ys[0]...ys[1])
                }
                if covered.contains(where: { $0.x.count > 1 && $0.y.count > 1 }) { faults.append("\(id) is oblique") }
            }
            if covered.isEmpty { faults.append("\(id) is not drawn") }
            let met = beside.filter { other in covered.contains { $0.meets(other.value) } }.map(\.key)
            if met.sorted() != touched.sorted() { faults.append("\(id) meets \(met), not \(touched)") }
            if let frame = self.boxes[parent], !covered.allSatisfy(frame.holds) { faults.append("\(id) is outside") }
        }
        return faults
    }
}
