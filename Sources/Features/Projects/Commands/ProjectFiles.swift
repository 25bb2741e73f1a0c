import CommandLineClient
import Foundation
import JSON
import ProcessKit

/// The files of a project's folder, by what they are. Paths are relative to it.
struct ProjectFiles {
    private static let resourceSuffixes = [
        ".bpmn", ".dmn", ".form", ".rpa", ".bundle.yaml", ".bundle.yml", ".service.yaml", ".schema.json",
    ]
    /// Keys of pipelines and of Kubernetes, whose files also have `variables` or `schedules`.
    private static let foreignKeys = ["steps", "stages", "pool", "extends", "apiVersion"]

    let root: String
    private(set) var resources: [String]
    private(set) var tests: [String] = []
    private(set) var settings: [String] = []
    /// Folders with a manifest of their own.
    private(set) var subprojects: [String] = []
    /// What Git ignores, and the project takes files from.
    private(set) var generated: [String] = []
    /// What Git ignores, and would have stopped the command.
    private(set) var skipped: [(path: String, reason: String)] = []
    /// YAML files that are nothing that a project knows.
    private(set) var unused: [String] = []
    private var strayTests: [String] = []
    /// What Git ignores. It is looked at after all the rest.
    private var postponed: [String] = []
    private let excluded: Set<String>

    static func isResource(_ name: String) -> Bool { resourceSuffixes.contains(where: name.lowercased().hasSuffix) }
    static func isTest(_ name: String) -> Bool { name.hasSuffix(".test.yaml") || name.hasSuffix(".test.yml") }
    static func name(of path: String) -> String { String(path.split(separator: "/").last ?? "") }

    /// - Parameters:
    ///   - listed: the resources that the manifest names.
    ///   - check: throws if these files cannot be used together.
    init(
        in root: String,
        listed: [String],
        ignoring ignored: [String],
        git: GitFolder,
        check: (ProjectFiles) throws -> Void
    ) throws {
        self.root = root
        resources = listed
        excluded = Set(ignored + listed + [Project.manifestName])
        try collect(in: "", git: git)
        try addPostponed(check: check)
    }

    private mutating func addPostponed(check: (ProjectFiles) throws -> Void) throws {
        for path in postponed {
            var more = self
            do {
                try more.add(path, git: nil)
                if more.resources.count > resources.count || more.settings.count > settings.count { try check(more) }
                more.dropCopies(addedTo: self)
                if more.usedCount > usedCount { more.generated.append(path) }
                self = more
            } catch {
                guard let failure = ClientFailure(ofProject: error) else { throw error }
                skipped.append((path, failure.message))
            }
        }
    }

    /// Build tools copy tests and manifests too.
    private mutating func dropCopies(addedTo earlier: ProjectFiles) {
        let known = Set(earlier.tests.map(Self.name))
        let added = tests.dropFirst(earlier.tests.count)
        let copies =
            added.filter { known.contains(Self.name(of: $0)) } + subprojects.dropFirst(earlier.subprojects.count)
        skipped += copies.map { ($0, "it is a copy") }
        tests.removeAll(where: Set(copies).contains)
        subprojects = earlier.subprojects
        unused = earlier.unused
        strayTests = earlier.strayTests
    }

    private var usedCount: Int { resources.count + tests.count + settings.count }

    /// What every command says about the files.
    ///
    /// - Parameter prefix: the project's path within the folder that the user has named.
    func notes(prefix: String = "") -> [String] {
        let advice = "'ignore' in \(Project.manifestName)"
        return skipped.map {
            "ignored: \(prefix)\($0.path), as Git does. List it under \(advice) to leave out this line"
        }
            + generated.map {
                "used: \(prefix)\($0), although Git ignores it. If that is wrong, list it under \(advice)"
            }
            + strayTests.map { "not run: \(prefix)\($0) looks like a test, but its name does not end in .test.yaml" }
    }

    var notesForApply: [String] {
        unused.map { "ignored: \($0) has no settings" } + subprojects.map { "ignored: \($0) is another project" }
    }

    /// - Parameter git: nil inside what Git ignores.
    private mutating func collect(in folder: String, git: GitFolder?) throws {
        // An unreadable folder must not look empty, or what it holds would be pruned.
        guard access("\(root)/\(folder)", R_OK | X_OK) == 0 else {
            throw ClientFailure.ofStrayFile(SystemFailure.system("read '\(root)/\(folder)'"))
        }
        for name in Files.names(in: "\(root)/\(folder)") where !name.hasPrefix(".") && name != "node_modules" {
            let path = folder + name
            if excluded.contains(path) { continue }
            if git?.ignores(name, isFolder: Files.exists("\(root)/\(path)/.")) == true {
                postponed.append(path)
            } else {
                try add(path, git: git)
            }
        }
    }

    private mutating func add(_ path: String, git: GitFolder?) throws {
        let name = Self.name(of: path)
        if Files.exists("\(root)/\(path)/\(Project.manifestName)") {
            subprojects.append(path)
        } else if Files.exists("\(root)/\(path)/.") {
            guard path.count(where: { $0 == "/" }) < 30 else {
                throw ClientFailure.usage("\(path) is nested too deeply. Look for a link to a folder above it")
            }
            try collect(in: path + "/", git: git?.entering(name))
        } else if Self.isResource(name) {
            resources.append(path)
        } else if Self.isTest(name) {
            tests.append(path)
        } else if name.hasSuffix(".yaml") || name.hasSuffix(".yml") {
            try add(yaml: path)
        } else if Self.hasNameOfTest(name), name.lowercased().contains(/\.(ya?ml|json)(\.txt)?$/) {
            let keys = try? YAMLValue(contentsOf: "\(root)/\(path)", named: path).json.objectValue?.keys
            if Self.isTest(keys ?? [], named: name) { strayTests.append(path) }
        }
    }

    /// Other programs' YAML may use what is refused here, so only a file that names a section has to be readable.
    private mutating func add(yaml path: String) throws {
        let name = Self.name(of: path)
        guard !name.hasPrefix("azure-pipelines") else { return unused.append(path) }
        var keys: [String]
        do {
            keys = try YAMLValue(contentsOf: "\(root)/\(path)", named: path).json.objectValue?.keys ?? []
        } catch {
            let text = String(decoding: try Files.read("\(root)/\(path)").filter { $0 != 0 }, as: UTF8.self)
            keys = text.split(whereSeparator: \.isNewline).map { String($0.prefix { $0 != ":" }) }
                .filter { !SettingKind.sections.contains($0 + "s") }
            keys += SettingKind.sections.filter { text.contains("\($0):") }
        }
        let hasSection = keys.contains { SettingKind.sections.contains($0) || SettingKind.sections.contains($0 + "s") }
        if Self.isTest(keys, named: name) {
            strayTests.append(path)
        } else if hasSection, !keys.contains(where: Self.foreignKeys.contains) {
            settings.append(path)
        } else {
            unused.append(path)
        }
    }

    private static func hasNameOfTest(_ name: String) -> Bool {
        name.lowercased().contains("test") || name.lowercased().contains("spec")
    }

    private static func isTest(_ keys: [String], named name: String) -> Bool {
        let signs = [
            keys.contains("process") || keys.contains("decision"), keys.contains("tests") || keys.contains("expect"),
            hasNameOfTest(name),
        ]
        return signs.count { $0 } >= 2
    }
}
