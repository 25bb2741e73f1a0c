import BPMNModel
import BPMNParsing
import BuiltInJobs
import Bundles
import CommandLineClient
import FEELChecking
import Foundation
import JSON
import ProcessEngine
import ProcessKit
import ProcessesCommands
import ProjectTesting
import ResourceFiles
import Suggestions

/// A folder with resources, settings and tests (docs/reference/projects.md). Paths are relative to it.
struct Project {
    static let manifestName = "thalweg.yaml"
    private static let resourceSuffixes = [
        ".bpmn", ".dmn", ".form", ".rpa", ".bundle.yaml", ".bundle.yml", ".service.yaml", ".schema.json",
    ]

    let root: String
    let name: String
    private(set) var resourcePaths: [String] = []
    private(set) var testPaths: [String] = []
    /// Folders with a manifest of their own.
    private(set) var subprojects: [String] = []
    /// YAML files that are nothing that a project knows.
    private(set) var unusedPaths: [String] = []
    private let manifest: YAMLValue?
    private(set) var settingsPaths: [String] = []

    static func isResource(_ name: String) -> Bool { resourceSuffixes.contains(where: name.lowercased().hasSuffix) }
    static func isTest(_ name: String) -> Bool { name.hasSuffix(".test.yaml") || name.hasSuffix(".test.yml") }

    init(at root: String) throws {
        guard Files.exists(root + "/.") else { throw ClientFailure.usage("\(root) is not a folder") }
        self.root = root
        let path = "\(root)/\(Self.manifestName)"
        manifest = Files.exists(path) ? try YAMLValue(contentsOf: path, named: Self.manifestName) : nil
        try manifest?.allow(["name", "resources", "ignore", "values", "environments"] + SettingKind.sections)
        name = try manifest?["name"]?.text() ?? String(Files.absolute(root).split(separator: "/").last ?? "project")
        guard (1...200).contains(name.utf8.count), !name.contains("/") else {
            throw ClientFailure.usage("The project needs a name of 1 to 200 bytes without '/' in \(Self.manifestName)")
        }
        for pattern in manifest?["resources"]?.items ?? [] {
            let found = matches(of: try pattern.text()).filter { !Files.exists("\(root)/\($0)/.") }
            guard !found.isEmpty else { throw pattern.error("matches no file") }
            resourcePaths += found.filter { !resourcePaths.contains($0) }
        }
        let ignored = try manifest?["ignore"]?.texts().flatMap(matches) ?? []
        try collect(in: "", except: Set(ignored + resourcePaths + [Self.manifestName]))
    }

    private func matches(of pattern: String) -> [String] {
        let names = pattern.split(separator: "/").map { String($0) }.filter { $0 != "." }
        return names.reduce([""]) { folders, name in
            folders.flatMap { folder in
                let isLiteral = Files.exists("\(root)/\(folder)/\(name)")
                let found = Files.names(in: "\(root)/\(folder)").filter { fnmatch(name, $0, FNM_PERIOD) == 0 }
                return (isLiteral ? [name] : found).map { folder.isEmpty ? $0 : "\(folder)/\($0)" }
            }
        }
    }

    private mutating func collect(in folder: String, except skipped: Set<String>) throws {
        // An unreadable folder must not look empty, or what it holds would be pruned.
        guard access("\(root)/\(folder)", R_OK | X_OK) == 0 else {
            throw SystemFailure.system("read '\(root)/\(folder)'")
        }
        for name in Files.names(in: "\(root)/\(folder)") where !name.hasPrefix(".") && name != "node_modules" {
            let path = folder + name
            if skipped.contains(path) { continue }
            if Files.exists("\(root)/\(path)/\(Self.manifestName)") {
                subprojects.append(path)
            } else if Files.exists("\(root)/\(path)/.") {
                guard folder.count(where: { $0 == "/" }) < 30 else {
                    throw ClientFailure.usage("\(path) is nested too deeply. Look for a link to a folder above it")
                }
                try collect(in: path + "/", except: skipped)
            } else if Self.isResource(name) {
                resourcePaths.append(path)
            } else if Self.isTest(name) {
                testPaths.append(path)
            } else if name.hasSuffix(".yaml") || name.hasSuffix(".yml") {
                if try hasSettings(path) { settingsPaths.append(path) } else { unusedPaths.append(path) }
            }
        }
    }

    /// Other programs' YAML may use what is refused here, so only a file that names a section has to be readable.
    private func hasSettings(_ path: String) throws -> Bool {
        let keys: [String]
        do {
            keys = try YAMLValue(contentsOf: "\(root)/\(path)", named: path).json.objectValue?.keys ?? []
        } catch {
            let text = try Files.read("\(root)/\(path)").filter { $0 != 0 }
            return SettingKind.sections.contains { text.contains("\($0):".utf8) }
        }
        return keys.contains { SettingKind.sections.contains($0) || SettingKind.sections.contains($0 + "s") }
    }

    // MARK: Contents

    func resources() throws -> [ProjectResource] {
        let resources = try resourcePaths.map { try ProjectResource(path: $0, in: root) }
        for twins in Dictionary(grouping: resources, by: \.file.name).values.sorted(by: { $0[0].path < $1[0].path })
        where twins.count > 1 {
            throw ClientFailure.usage("\(twins[0].path) and \(twins[1].path) have the same name. Rename one")
        }
        return resources
    }

    /// The entries of these sections, with the environment's values filled in.
    func settings(_ options: EnvironmentOptions, sections: [String] = SettingKind.sections) throws -> [Setting] {
        let values = try values(options)
        let files = try settingsPaths.map { try YAMLValue(contentsOf: "\(root)/\($0)", named: $0) }
        for file in files { try file.allow(SettingKind.sections) }
        var settings: [Setting] = []
        for kind in SettingKind.allCases where sections.contains(kind.section) {
            var owners: [String: String] = [:]
            for file in [manifest].compactMap({ $0 }) + files {
                for (name, written) in try file[kind.section]?.entries() ?? [] {
                    if let other = owners.updateValue(file.file, forKey: name) {
                        throw written.error("is also in \(other). Keep one")
                    }
                    let filled = written.replaced(by: try Placeholders.fill(written, with: values))
                    if let definition = try kind.definition(filled, named: name) {
                        settings.append(Setting(kind: kind, name: name, definition: definition))
                    }
                }
            }
        }
        return settings
    }

    /// What stops no deployment, in the resources and in the filters of subscriptions and triggers.
    static func warnings(of resources: [ProjectResource], _ settings: [Setting]) -> [FileWarning] {
        FileWarning.all(in: resources.map { ($0.path, $0.file.content) })
            + settings.flatMap { setting -> [FileWarning] in
                let owner = setting.kind == .schedule ? setting.definition.member("event") : setting.definition
                guard setting.kind == .schedule || setting.kind == .subscription,
                    let filter = owner?.member("filter")?.stringValue
                else { return [] }
                return FEELChecker.findings(inEventFilter: filter).map {
                    FileWarning(PlacedFinding($0, elementID: setting.name), in: setting.kind.section)
                }
            }
    }

    private func values(_ options: EnvironmentOptions) throws -> JSONObject {
        var values = try manifest?["values"]?.object() ?? JSONObject()
        if let name = options.environment {
            guard let chosen = manifest?["environments"]?[name] else {
                let known = try manifest?["environments"]?.object().keys ?? []
                let hint = NearestWord.hint(for: name, among: known) ?? "Add it under 'environments'."
                throw ClientFailure.usage("\(root)/\(Self.manifestName) has no environment '\(name)'. \(hint)")
            }
            for member in try chosen.object().members { values.set(member.key, member.value) }
        }
        for (name, text) in options.assignments {
            values.set(
                name,
                JSONNumber(text: text).map { .number($0) } ?? Bool(text).map { .bool($0) } ?? .string(text)
            )
        }
        return values
    }
}

/// A file to deploy.
struct ProjectResource {
    let path: String
    /// As it is sent.
    let file: DeploymentResource
    /// As it is stored: a bundle is compiled.
    private(set) var stored: DeploymentResource

    init(path: String, in root: String) throws {
        let name = String(path.split(separator: "/").last ?? "")
        self.path = path
        file = DeploymentResource(name: name, content: try FileContents.resource(at: "\(root)/\(path)"))
        stored = file
        guard BundleFile.isNamed(name) else { return }
        stored.content = try CompiledBundle.compile(file.content, fileName: path, jobs: BuiltInJobs.declarations).model
    }
}
