import Basics
import CommandLineClient
import FEELChecking
import Foundation
import JSON
import ProcessEngine
import ProcessKit
import ProcessesFeature

/// A folder with resources, settings and tests (docs/reference/projects.md). Paths are relative to it.
struct Project {
    static let manifestName = "thalweg.yaml"

    let name: String
    /// False if it only has its folder's name.
    let isNamed: Bool
    /// Tells folders of the same name apart.
    let origin: String
    /// Whether it adopts what no other project has.
    let adopts: Bool
    let environments: [String]
    let files: ProjectFiles
    private let manifest: YAMLValue?

    var root: String { files.root }
    var testPaths: [String] { files.tests }
    var subprojects: [String] { files.subprojects }

    init(at root: String) throws {
        guard Files.exists(root + "/.") else { throw ClientFailure.usage("\(root) is not a folder") }
        let path = "\(root)/\(Self.manifestName)"
        let absolute = try Files.absolute(root)
        let manifest = Files.exists(path) ? try YAMLValue(contentsOf: path, named: Self.manifestName) : nil
        try manifest?.allow(["name", "resources", "ignore", "adopt", "values", "environments"] + SettingKind.sections)
        self.manifest = manifest
        name = try manifest?["name"]?.text() ?? String(absolute.split(separator: "/").last ?? "project")
        guard (1...200).contains(name.utf8.count), !name.contains("/") else {
            throw ClientFailure.usage("The project needs a name of 1 to 200 bytes without '/' in \(Self.manifestName)")
        }
        isNamed = manifest?["name"] != nil
        if let adopt = manifest?["adopt"], adopt.json.boolValue == nil { throw adopt.error("must be true or false") }
        adopts = manifest?["adopt"]?.json.boolValue ?? false
        environments = try manifest?["environments"]?.object().keys ?? []
        var listed: [String] = []
        for pattern in manifest?["resources"]?.items ?? [] {
            let found = Self.matches(of: try pattern.text(), in: root).filter { !Files.exists("\(root)/\($0)/.") }
            guard !found.isEmpty else { throw pattern.error("matches no file") }
            listed += found.filter { !listed.contains($0) }
        }
        let ignored = try manifest?["ignore"]?.texts().flatMap { Self.matches(of: $0, in: root) } ?? []
        let git = GitFolder(at: absolute)
        origin = git.origin
        files = try ProjectFiles(in: root, listed: listed, ignoring: ignored, git: git) { files in
            _ = try ProjectContents.identities(of: Self.resources(of: files))
            _ = try Self.entries(of: files, beside: manifest, sections: SettingKind.sections)
        }
    }

    private static func matches(of pattern: String, in root: String) -> [String] {
        let names = pattern.split(separator: "/").map { String($0) }.filter { $0 != "." }
        return names.reduce([""]) { folders, name in
            folders.flatMap { folder in
                let isLiteral = Files.exists("\(root)/\(folder)/\(name)")
                let found = Files.names(in: "\(root)/\(folder)").filter { fnmatch(name, $0, FNM_PERIOD) == 0 }
                return (isLiteral ? [name] : found).map { folder.isEmpty ? $0 : "\(folder)/\($0)" }
            }
        }
    }

    // MARK: Contents

    func resources() throws -> [ProjectResource] { try Self.resources(of: files) }

    private static func resources(of files: ProjectFiles) throws -> [ProjectResource] {
        var owners: [String: String] = [:]
        for path in files.resources {
            guard let other = owners.updateValue(path, forKey: ProjectFiles.name(of: path)) else { continue }
            throw ClientFailure.usage(
                "\(other) and \(path) have the same name. Rename one, or \(ClientFailure.ignoring)"
            )
        }
        return try files.resources.map { path in
            do { return try ProjectResource(path: path, in: files.root) } catch {
                throw ClientFailure.ofStrayFile(error)
            }
        }
    }

    /// What is written in these sections, by section.
    private static func entries(of files: ProjectFiles, beside manifest: YAMLValue?, sections: [String]) throws
        -> [String: [(key: String, value: YAMLValue)]]
    {
        var entries: [String: [(key: String, value: YAMLValue)]] = [:]
        var owners: [[String]: String] = [:]
        func add(_ file: YAMLValue) throws {
            for section in sections {
                for entry in try file[section]?.entries() ?? [] {
                    if let other = owners.updateValue(file.file, forKey: [section, entry.key]) {
                        throw entry.value.error("is also in \(other). Keep one")
                    }
                    entries[section, default: []].append(entry)
                }
            }
        }
        if let manifest { try add(manifest) }
        for path in files.settings {
            do {
                let file = try YAMLValue(contentsOf: "\(files.root)/\(path)", named: path)
                try file.allow(SettingKind.sections)
                try add(file)
            } catch {
                throw ClientFailure.ofStrayFile(error)
            }
        }
        return entries
    }

    /// The entries of these sections, with the environment's values filled in.
    func settings(_ options: EnvironmentOptions, sections: [String] = SettingKind.sections) throws -> [Setting] {
        let values = try values(options)
        let entries = try Self.entries(of: files, beside: manifest, sections: sections)
        var settings: [Setting] = []
        for kind in SettingKind.allCases {
            for (name, written) in entries[kind.section] ?? [] {
                let filled = written.replaced(by: try Placeholders.fill(written, with: values))
                guard let definition = try kind.definition(filled, named: name) else { continue }
                let warnings = try kind.review(filled, named: name)
                settings.append(Setting(kind: kind, name: name, definition: definition, warnings: warnings))
            }
        }
        return settings
    }

    /// What stops no deployment, in the resources and the settings.
    static func warnings(of resources: [ProjectResource], _ settings: [Setting]) -> [FileWarning] {
        let written = settings.flatMap { setting in setting.warnings.map { FileWarning($0, in: setting.kind.section) } }
        var variables = JSONObject()
        for setting in settings where setting.kind == .variable { variables.set(setting.name, setting.definition) }
        return FileWarning.all(in: resources.map { ($0.path, $0.file.content) }, variables: variables) + written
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

    // MARK: Values

    /// Names the values that no placeholder takes, in all environments, since a pull request is checked with only one.
    func unusedValues(_ options: EnvironmentOptions) throws -> [String] {
        let entries = try Self.entries(of: files, beside: manifest, sections: SettingKind.sections)
        let used = Set(entries.values.joined().flatMap { Placeholders.names(in: $0.value.json) })
        var places = [("'values'", try manifest?["values"]?.object().keys ?? [])]
        for (name, values) in try manifest?["environments"]?.entries() ?? [] {
            places.append(("the environment '\(name)'", try values.object().keys))
        }
        places.append(("--set", options.assignments.map(\.name)))
        return places.flatMap { place, names in
            names.filter { !used.contains($0) }.map { name in
                let hint = NearestWord.hint(for: name, among: used.sorted()) ?? "Remove it, or use it as ${\(name)}."
                return "no setting uses the value '\(name)' of \(place). \(hint)"
            }
        }
    }

    private func values(_ options: EnvironmentOptions) throws -> JSONObject {
        var values = try manifest?["values"]?.object() ?? JSONObject()
        if let name = options.environment, let chosen = manifest?["environments"]?[name] {
            for member in try chosen.object().members { values.set(member.key, member.value) }
        } else if let name = options.environment, name != EnvironmentOptions.defaults {
            let hint = NearestWord.hint(for: name, among: environments) ?? "Add it under 'environments'."
            throw ClientFailure.usage("\(root)/\(Self.manifestName) has no environment '\(name)'. \(hint)")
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
