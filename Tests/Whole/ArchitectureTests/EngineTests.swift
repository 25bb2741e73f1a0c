import Testing

/// The engine's division into a small core and parts (docs/architecture.md). The compiler checks which part calls
/// which; these tests cover what it cannot see.
@Suite struct EngineTests {
    private static let core = ["Execution", "Lifecycle", "Variables", "VariableStore"]

    private static func files() throws -> [Project.File] {
        try Project.files(in: "Sources").filter { $0.target == "ProcessEngine" }
    }

    /// The names of the files that have one of these texts outside of comments.
    private static func files(with texts: String...) throws -> Set<Substring> {
        let found = try files().filter { file in
            file.lines(with: texts).contains { !$0.line.drop { $0 == " " }.hasPrefix("//") }
        }
        return Set(found.compactMap { $0.path.split(separator: "/").last })
    }

    /// The lines of a type's declaration and of its extensions.
    private static func lines(of type: String) throws -> [Substring] {
        let heads = ["struct", "extension", "package final class"].flatMap { ["\($0) \(type):", "\($0) \(type) {"] }
        var found: [Substring] = []
        for file in try files() where file.has(any: heads) {
            var isInside = false
            for line in file.lines {
                if heads.contains(where: { line.hasPrefix($0) }) { isInside = true }
                if isInside { found.append(line) }
                if line == "}" || line.first != " " && line.hasSuffix("{}") { isInside = false }
            }
        }
        return found
    }

    private static func parts() throws -> [String] {
        try files().flatMap(\.lines).filter { $0.hasPrefix("struct ") && $0.has(": EnginePart") }
            .map { String($0.dropFirst("struct ".count).prefix { $0 != ":" }) }
    }

    @Test func `the core stays small, and no part grows into a second one`() throws {
        let sizes = try Self.core.map { try Self.lines(of: $0).count }
        #expect(sizes.allSatisfy { $0 > 50 } && sizes.reduce(0, +) < 2_000, "\(sizes)")
        #expect(try Self.parts().count > 20)
        for part in try Self.parts() {
            #expect(try Self.lines(of: part).count < 1_200, "split \(part)")
        }
    }

    @Test func `features add parts, not extensions of the execution`() throws {
        #expect(try Self.files(with: "extension Execution ") == [])
        #expect(try Self.files(with: "extension Execution:") == ["EnginePart.swift", "PartAccess.swift"])
    }

    @Test func `a part reaches only what its declaration lists`() throws {
        #expect(try Self.files(with: " part()") == ["PartAccess.swift"])
        for part in try Self.parts() {
            let code = try Self.lines(of: part).filter { !$0.has("//") }
            let shortcuts = code.filter { $0.has("execution.") || $0.has("Execution(") || $0.has("transaction.emit(") }
            #expect(shortcuts == [], "\(part) must declare what it uses")
        }
    }

    @Test func `variables are written in one place`() throws {
        let writers = try Self.files(with: "VariableCreated(", "VariableUpdated(", "VariableRemoved(")
        #expect(writers == ["VariableStore.swift"])
        // Anything else could bypass the locks and access lists that `Variables` applies.
        let users = try Self.files(with: "UsesVariableStore")
        #expect(users == ["PartAccess.swift", "RegionVariables.swift", "Variables.swift"])
    }
}
