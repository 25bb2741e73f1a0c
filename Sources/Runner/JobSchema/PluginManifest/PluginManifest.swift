package import JSON

/// Why a plug-in cannot be read or started.
package struct PluginError: Error, Sendable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

/// The checked content of `plugin.json` (`docs/reference/plugin-protocol.md`).
package struct PluginManifest: Sendable {
    /// What an administrator grants by enabling the plug-in.
    package struct Needs: Sendable {
        package let hosts: [String]
        package let network: Bool
        package let folders: [String]
        /// Types of connections, beside its own.
        package let connections: [String]
    }

    package struct Limits: Sendable {
        package let memoryMegabytes: Int
        package let fileMegabytes: Int
        package let openFiles: Int
        /// For starting, answering a ping, and ending a cancelled call.
        package let responseSeconds: Int
    }

    package static let fileName = "plugin.json"
    package static let protocolVersion: Int64 = 1
    /// Without `files`. It is stored in the log.
    private static let byteLimit = 256 << 10
    private static let partLimit = 50

    package let id: String
    package let version: String
    /// Without `files`.
    package let json: JSONObject
    /// Empty for a plug-in that has only pages.
    package let command: [String]
    package let needs: Needs
    package let limits: Limits
    /// The SHA-256 hash of each file, if they are listed.
    package let files: [String: String]?
    package let jobs: [Part]
    package let triggers: [Part]
    package let connectionTypes: [Part]
    package let functions: [Part]
    package let brokers: [Part]
    package let pages: [Part]

    package init(_ bytes: [UInt8]) throws(PluginError) {
        let document: JSONValue
        let text = bytes.dropFirst(bytes.starts(with: [0xEF, 0xBB, 0xBF]) ? 3 : 0)
        do { document = try JSONParser.parse(text, limits: JSONLimits(bytes: 4 << 20, depth: 64)) } catch {
            throw PluginError("\(Self.fileName) is not valid JSON: \(error)")
        }
        // First, because a later protocol may have other keys.
        if let given = document.objectValue?["protocol"]?.int64Value, given != Self.protocolVersion {
            throw PluginError(
                "The plug-in needs protocol \(given), but this version of Thalweg speaks \(Self.protocolVersion)"
            )
        }
        let top = try Section(document, path: "", allowed: Self.keys)
        guard top["protocol"]?.int64Value != nil else { throw top.mismatch("protocol", "\(Self.protocolVersion)") }
        guard let id = top["id"]?.stringValue, Self.isID(id) else {
            throw top.mismatch("id", "1 to 40 lower-case letters, digits and '_', beginning with a letter")
        }
        guard let version = top["version"]?.stringValue, Self.isVersion(version) else {
            throw top.mismatch("version", "a text like \"1.0.0\" or \"2.1-beta\"")
        }
        (self.id, self.version) = (id, version)
        _ = (try top.text("name"), try top.text("description"))
        command = try top.texts("command", "the program and its arguments") { !$0.utf8.contains(0) }
        needs = try Self.needs(top.section("needs", allowed: ["hosts", "network", "folders", "connections"]))
        limits = try Self.limits(top)
        files = try Self.files(top)
        jobs = try Self.parts("jobs", of: id, top, keys: ["arguments"])
        triggers = try Self.parts("triggers", of: id, top, keys: ["settings"])
        connectionTypes = try Self.parts("connectionTypes", of: id, top, keys: ["settings", "secrets"])
        functions = try Self.parts("functions", of: id, top, keys: ["parameters"])
        brokers = try Self.parts("brokers", of: id, top, keys: [])
        pages = try Self.parts("pages", of: id, top, keys: nil)
        var json = top.object
        _ = json.remove("files")
        self.json = json
        guard JSONValue.object(json).serialized().count <= Self.byteLimit else {
            throw PluginError("\(Self.fileName) has more than \(Self.byteLimit >> 10) KiB beside 'files'. Shorten it")
        }
        let needsProgram = ![jobs, triggers, connectionTypes, functions, brokers].allSatisfy(\.isEmpty)
        if command.first?.isEmpty ?? needsProgram {
            throw top.mismatch("command", "a list like [\"python3\", \"main.py\"]")
        }
    }

    private static let keys = [
        "$schema", "id", "version", "protocol", "name", "description", "command", "needs", "limits", "jobs",
        "triggers", "connectionTypes", "functions", "brokers", "pages", "files",
    ]

    // MARK: Names

    private static func isWord(_ text: some StringProtocol, limit: Int) -> Bool {
        text.utf8.count <= limit && text.first.map { ("a"..."z").contains($0) } == true
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
    }

    package static func isID(_ text: some StringProtocol) -> Bool {
        isWord(text, limit: 40) && !text.contains(where: \.isUppercase)
    }

    /// The plug-in of a name like `acme.hello`; nil for a name of another form.
    package static func id(in fullName: some StringProtocol) -> String? {
        let words = String(fullName).split(separator: ".", omittingEmptySubsequences: false)
        return words.count == 2 && isID(words[0]) && isWord(words[1], limit: 64) ? String(words[0]) : nil
    }

    private static func isVersion(_ text: String) -> Bool {
        text.utf8.count <= 64 && text.first?.isNumber == true
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || ".-+".contains($0)) }
    }

    /// The job type of a broker's questions.
    package static func jobType(ofBroker broker: Part) -> String { "thalweg.broker:\(broker.fullName)" }

    /// What a runner must be permitted to work on, without labels.
    package var jobTypes: [String] {
        jobs.map { "thalweg:\($0.fullName)" } + triggers.map { "thalweg:watch-\($0.fullName)" }
            + brokers.map(Self.jobType)
    }

    // MARK: Sections

    private static func needs(_ section: Section) throws(PluginError) -> Needs {
        guard section["network"] == nil || section["network"]?.boolValue != nil else {
            throw section.mismatch("network", "true or false")
        }
        let hosts = try section.texts("hosts", "hosts like \"shop.example.com:8443\" or \"*.example.com\"") { text in
            !text.isEmpty && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || ".-_:*[]".contains($0)) }
        }
        let folders = try section.texts("folders", "absolute paths without '..'") { text in
            text.hasPrefix("/") && text != "/" && !text.split(separator: "/").contains("..")
                && text.utf8.allSatisfy { $0 >= 0x20 }
        }
        let types = try section.texts("connections", "types of connections, like \"http\"") {
            isID($0) || id(in: $0) != nil
        }
        return Needs(hosts: hosts, network: section["network"] == .bool(true), folders: folders, connections: types)
    }

    private static func limits(_ top: Section) throws(PluginError) -> Limits {
        let names = ["memoryMegabytes", "fileMegabytes", "openFiles", "responseSeconds"]
        let section = try top.section("limits", allowed: names)
        return Limits(
            memoryMegabytes: try section.integer("memoryMegabytes", in: 16...1_048_576) ?? 1_024,
            fileMegabytes: try section.integer("fileMegabytes", in: 1...1_048_576) ?? 1_024,
            openFiles: try section.integer("openFiles", in: 64...65_536) ?? 1_024,
            responseSeconds: try section.integer("responseSeconds", in: 1...300) ?? 10
        )
    }

    private static func files(_ top: Section) throws(PluginError) -> [String: String]? {
        guard top["files"] != nil else { return nil }
        let section = try top.section("files", allowed: nil)
        var hashes: [String: String] = [:]
        for member in section.object.members {
            guard let hash = member.value.stringValue, hash.utf8.count == 64 else {
                throw section.mismatch(member.key, "a SHA-256 hash of 64 hexadecimal digits")
            }
            hashes[member.key] = hash.lowercased()
        }
        return hashes
    }

    /// - Parameter keys: beside `description`; nil allows any.
    private static func parts(_ kind: String, of id: String, _ top: Section, keys: [String]?) throws(PluginError)
        -> [Part]
    {
        let all = try top.section(kind, allowed: nil)
        guard all.object.count <= partLimit else { throw top.mismatch(kind, "an object of at most \(partLimit) names") }
        var parts: [Part] = []
        for name in all.object.keys {
            guard isWord(name, limit: 64) else {
                throw PluginError(
                    "\(fileName): the name '\(name.prefix(80))' in '\(kind)' is not valid. Use up to 64 letters, "
                        + "digits and '_', beginning with a lower-case letter"
                )
            }
            let section = try all.section(name, allowed: keys.map { ["description"] + $0 })
            parts.append(try Part(name, of: id, section, keys: keys ?? []))
        }
        return parts
    }
}
