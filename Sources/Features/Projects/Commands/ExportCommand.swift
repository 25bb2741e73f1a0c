import BPMNParsing
import CommandLineClient
package import CommandParsing
import JSON
import ProcessKit

package struct ExportCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "export",
        abstract: "Write a tenant's resources and settings to a folder that 'thalweg apply' accepts.",
        discussion: """
            It has the latest version of each resource, and no secrets, instances or objects. Applying it adopts \
            what no other project has, so that --prune removes what later leaves the folder.

            Example:
              thalweg export orders
            """
    )

    @Argument(help: "A new or empty folder.", completion: .directory)
    var folder: String

    @OptionGroup var common: CommonOptions

    package init() {}

    package func run() async throws {
        try await common.performOnProject { session in
            guard Files.names(in: folder).allSatisfy({ $0.hasPrefix(".") }) else {
                throw ClientFailure.usage("\(folder) is not empty. Export to a new folder, and compare the two")
            }
            let tenant = Tenant(session: session)
            var files = try await session.withProgress({ "reading" }) {
                try await resources(of: Inventory(of: tenant)) + settings(of: tenant)
            }
            try Files.makeFolder(folder)
            var manifest = JSONFields(texts: ["name": try Project(at: folder).name])
            let plain = files.map(\.path).filter {
                $0.hasPrefix("resources/") && (!ProjectFiles.isResource($0) || $0.contains("/."))
            }
            manifest["adopt"] = .bool(true)
            manifest["resources"] = plain.isEmpty ? nil : .array(plain.map { .string($0) })
            files.append((Project.manifestName, Array(YAMLWriter.text(manifest.value).utf8)))
            if files.contains(where: { $0.path.hasPrefix("resources/") }) {
                try Files.makeFolder(folder + "/resources")
            }
            for file in files { try Files.write(file.content, to: "\(folder)/\(file.path)") }
            for note in try await notes(on: files, in: tenant) { Console.note(TerminalText.sanitized(note)) }
            try session.show(JSONValue(members: ["files": .array(files.map { .string($0.path) })])) {
                files.map { TerminalText.sanitized("wrote \(folder)/\($0.path)") }
            }
        }
    }

    /// Where applying the folder would not simply keep the tenant as it is.
    private func notes(on files: [(path: String, content: [UInt8])], in tenant: Tenant) async throws -> [String] {
        // An earlier release may have deployed what is refused now. Exporting it is the first step of its repair.
        var refusals: [String] = []
        for file in files where [".bpmn", ".xml"].contains(where: file.path.lowercased().hasSuffix) {
            do throws(BPMNError) {
                _ = try BPMNParser.parse(file.content, resourceName: file.path)
            } catch {
                refusals += error.findings.map { "correct this before you apply the folder: \($0)" }
            }
        }
        guard refusals.isEmpty else { return refusals }
        // Files that were deployed separately may not fit into one folder.
        let environment = try EnvironmentOptions.parse(["--env", EnvironmentOptions.defaults])
        let plan = try await Plan(Project(at: folder), environment, PlanOptions.parse([]), in: tenant)
        return plan.changes.filter { $0.action != .keep }.flatMap(\.lines).map { "applying the folder would: " + $0 }
    }

    private func resources(of inventory: Inventory) async throws -> [(path: String, content: [UInt8])] {
        var files: [(path: String, content: [UInt8])] = []
        for item in inventory.items where !Ledger.isLedger(item.id) && item.id.kind != ItemID.decision {
            guard !item.isRetired else { continue }
            let content = try await inventory.source(of: item.latest)
            // The name comes from whoever deployed the file, and must not lead out of the folder.
            var name = String(item.latest.fileName.utf8.split { "/\\".utf8.contains($0) }.last ?? "".utf8[...]) ?? ""
            if files.contains(where: { $0 == ("resources/" + name, content) }) { continue }
            if ["", ".", "..", Project.manifestName].contains(name)
                || files.contains(where: { $0.path == "resources/" + name })
            {
                name = "\(item.latest.key)-\(name)"
            }
            files.append(("resources/" + name, content))
        }
        return files
    }

    private func settings(of tenant: Tenant) async throws -> [(path: String, content: [UInt8])] {
        var sections: [String: JSONObject] = [:]
        for kind in SettingKind.allCases {
            for setting in try await tenant.settings(kind) {
                var entry = Placeholders.escaped(setting.definition)
                if kind == .collection, var object = entry.objectValue,
                    let lifetime = object["timeToLive"]?.int64Value.flatMap(SettingKind.withUnit)
                {
                    object.set("timeToLive", .string(lifetime))
                    entry = .object(object)
                }
                // A connection's limit is a part of its entry.
                if var known = sections[kind.section]?[setting.name]?.objectValue {
                    for member in entry.objectValue?.members ?? [] { known.set(member.key, member.value) }
                    entry = .object(known)
                }
                sections[kind.section, default: JSONObject()].set(setting.name, entry)
            }
        }
        return sections.sorted { $0.key < $1.key }.map { section, entries in
            ("\(section).yaml", Array(YAMLWriter.text(JSONValue(members: [section: .object(entries)])).utf8))
        }
    }
}
