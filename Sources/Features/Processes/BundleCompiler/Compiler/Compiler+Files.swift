import BPMNParsing
import JobSchema

/// Which runners a `file` job is for. Only those with a folder take `thalweg:file`, so a job whose files are all
/// objects, or on another server, gets a type of its own.
extension Compiler {
    private static let schemes = ["object://", "work://"]

    /// - Parameters:
    ///   - node: the job's arguments, or the source of a loop.
    ///   - suffix: the label with its `@`.
    /// - Returns: a job type, or an expression for one if it depends on computed paths.
    static func fileJobType(_ node: YAMLNode?, suffix: String) -> String {
        let usual = "\(JobDeclaration.typePrefix)file\(suffix)"
        if node?["query"] != nil { return "\(JobDeclaration.typePrefix)file-object\(suffix)" }
        let isRemote = Self.isRemote(node)
        var paths = [("path", node?["path"] ?? node?["rowsOf"]), ("paths", node?["paths"]), ("to", node?["to"])]
        paths.append(("signature", node?["signature"]))
        if isRemote {
            guard let action = node?["action"], !action.isComputed else { return usual }
            let local = ["download": "to", "upload": "path"][action.scalar ?? ""]
            paths.removeAll { $0.0 != local }
        } else if paths.allSatisfy({ $0.1 == nil }) {
            return usual
        }
        var conditions: [String] = []
        for case (let name, let given?) in paths {
            let known = (given.items ?? [given]).map(Self.isObject)
            if known.contains(false) { return usual }
            guard known.contains(nil) else { continue }
            let path = name == "paths" ? "one" : "with.\(name)"
            let test = "substring before(string(\(path)), \"://\") in (\"object\", \"work\")"
            conditions.append(name == "paths" ? "(every one in with.paths satisfies \(test))" : "(\(test))")
        }
        let own = "\(JobDeclaration.typePrefix)file-\(isRemote ? "remote" : "object")\(suffix)"
        guard !conditions.isEmpty else { return own }
        let types = (own: Formula(text: own).source, usual: Formula(text: usual).source)
        return "=if \(conditions.joined(separator: " and ")) then \(types.own) else \(types.usual)"
    }

    private static func isRemote(_ node: YAMLNode?) -> Bool {
        node?["connection"] != nil && !JobDeclaration.fileActionsWithKeys.contains(node?["action"]?.scalar ?? "")
    }

    /// The paths that a built-in job writes, unless they are on another server.
    private static func outputs(of job: String, _ node: YAMLNode) -> [YAMLNode] {
        var paths =
            [node["saveTo"], node["rejects"], node["to"]?["file"]] + (node["outputFiles"]?.entries ?? []).map(\.value)
        let action = node["action"]?.scalar ?? ""
        if job == "file", !Self.isRemote(node) || action == "download" {
            paths.append(node[action == "write" ? "path" : "to"])
        }
        return paths.compactMap { $0 }
    }

    /// Notes the files that a built-in job writes to a runner's folder.
    mutating func noteLocalOutputs(of job: String, _ node: YAMLNode) {
        self.localOutputs += Self.outputs(of: job, node).filter { Self.isObject($0) == false }.compactMap(\.scalar)
    }

    /// Items that run side by side would read each other's file, if one step writes a fixed name and a later one reads
    /// it. Only `work://` keeps such files apart.
    mutating func refuseSharedFiles(in body: YAMLNode) {
        let entries = body.allEntries
        guard !entries.contains(where: { $0.name == "lock" }) else { return }
        let jobs = entries.filter { entry in self.vocabulary.jobs.contains { $0.name == entry.name } }
        let written = jobs.flatMap { Self.outputs(of: $0.name, $0.value) }
        for output in written where !output.isComputed {
            guard let path = output.scalar, !path.hasPrefix("work://") else { continue }
            let reader = entries.map(\.value).first { node in
                node.scalar == path && output.position.lexicographicallyPrecedes(node.position)
                    && !written.contains { $0.position == node.position }
            }
            guard let reader else { continue }
            self.findings.add(
                .bundleValue,
                at: reader,
                "The items run side by side and all write \(quoted(path)), so this step may get another item's file.",
                advice: "Use a name in work://, where each item has its own."
            )
        }
    }

    /// Nil if that is only known when the step runs.
    private static func isObject(_ path: YAMLNode) -> Bool? {
        let text = path.scalar ?? ""
        if Self.schemes.contains(where: text.hasPrefix) { return true }
        let isOpen =
            text.firstRange(of: "${{").map { start in Self.schemes.contains { $0.hasPrefix(text[..<start.lowerBound]) }
            } ?? false
        return isOpen || text.hasPrefix("=") ? nil : false
    }
}

extension YAMLNode {
    /// At any depth.
    fileprivate var allEntries: [Entry] {
        (self.entries ?? []).flatMap { [$0] + $0.value.allEntries } + (self.items ?? []).flatMap(\.allEntries)
    }
}
