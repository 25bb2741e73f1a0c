import CommandLineClient
import JSON
import Node
import ProcessKit

/// What `cluster setup` prints.
struct SetupReport {
    private let machine: Machine
    private var clusterID = ""
    private var node: UInt64 = 0
    private var url = ""
    /// What clients must trust; nil for the system's authorities.
    private var authorityFile: String?
    var isStandby = false
    var isAdopted = false
    /// Whether a server that no unit runs still has its earlier options.
    var needsRestart = false
    var hasContext = false
    var inherited: (origin: String, values: [String: [String]]) = ("", [:])
    var token: String?
    var kit: String?
    var restore: JSONValue?
    var revokedTokens: [String] = []
    var warnings: [String] = []

    init(machine: Machine) { self.machine = machine }

    /// The name of the saved context.
    var context: String { "cluster-\(clusterID.prefix(8))" }

    mutating func describe(_ settings: ClusterSettings) {
        clusterID = settings.clusterID
        node = settings.nodeID
    }

    mutating func describe(_ server: LocalServer) {
        url = server.url
        authorityFile = server.authorityFile
    }

    func printWarnings() { for warning in warnings { Console.note("Warning: \(TerminalText.sanitized(warning))") } }

    func print(isJSON: Bool) throws {
        guard isJSON else {
            try Console.lines((restoreLines + nodeLines + nextSteps).map(TerminalText.sanitized))
            // Last, so that the long report does not push them off the screen.
            return printWarnings()
        }
        var fields = JSONFields(texts: [
            "clusterId": clusterID, "url": url, "data": machine.data,
            "caFile": authorityFile ?? "/etc/ssl/certs/ca-certificates.crt", "context": hasContext ? context : nil,
            "token": token, "recoveryKit": kit,
        ])
        fields["nodeId"] = .integer(Int(node))
        fields["restore"] = restore
        fields["copiedOptions"] = .array(copiedOptions.map { .string($0) })
        fields["revokedTokens"] = .array(revokedTokens.map { .string($0) })
        fields["needsRestart"] = .bool(needsRestart)
        fields["warnings"] = .array(warnings.map { .string($0) })
        try Console.line(fields.value.compactText)
    }

    private var restoreLines: [String] {
        guard let restore else { return [] }
        func text(_ value: JSONValue) -> String { value.stringValue ?? "" }
        var lines = [
            "Restored \(text(restore["backup"])), with everything acknowledged before \(text(restore["until"])).",
            "What happened outside the cluster since is not undone: see 'After a restore' in docs/guides/backup.md.",
        ]
        if let newer = restore["passedOver"].arrayValue, let newest = newer.last {
            let others = newer.count > 1 ? " and \(newer.count - 1) more" : ""
            lines.append("Passed over the newer backup \(text(newest["backup"]))\(others): \(text(newest["reason"])).")
        }
        if let level = restore["endsBeforeFeatureLevel"].int64Value {
            lines.append("Only a newer version restores what followed the rise to feature level \(level).")
        }
        if restore["hold"].stringValue == "TRIAL" {
            lines.append("This is a trial: the cluster does nothing outside until 'thalweg hold lift'.")
        }
        if restore["hold"].stringValue == "RESTORED" {
            lines.append("The cluster is held while old nodes run: see 'thalweg hold'.")
        }
        if let file = restore["lostPeriod"]["file"].stringValue { lines.append("The known effects are in \(file).") }
        if let lost = restore["lostObjects"].arrayValue, !lost.isEmpty {
            lines.append("Objects whose content is missing or damaged: \(lost.count). Put them again, or delete them:")
            lines += lost.prefix(20).map { "  " + text($0) }
        }
        if let file = restore["configuration"].stringValue {
            lines.append("All options of the original node are listed in \(file).")
        }
        return lines + [""]
    }

    private var copiedOptions: [String] {
        inherited.values.sorted { $0.key < $1.key }.flatMap { name, words in
            words.map { $0 == "true" ? "--\(name)" : "--\(name)=\($0)" }
        }
    }

    private var nodeLines: [String] {
        let name = "\(isStandby ? "Standby node" : "Node") \(node) of cluster \(clusterID)"
        let start = needsRestart ? "Stop it, and start it again with only:" : "Start it with:"
        var lines =
            machine.units != nil
            ? ["\(name) is running at \(url)."]
            : ["\(name) is set up for \(url). \(start)", "  thalweg serve --data \(machine.data)"]
        if !copiedOptions.isEmpty {
            lines += ["It has these options of \(inherited.origin):"] + copiedOptions.map { "  " + $0 }
        }
        // Only the server's user can enter the key folder.
        let copy = machine.units == nil ? nil : Files.text(SystemUnits.runnerAuthorityFile)
        let isCopied = copy != nil && copy == authorityFile.flatMap(Files.text)
        let file = isCopied ? SystemUnits.runnerAuthorityFile : authorityFile
        let trust = file.map { "Clients need \($0)." } ?? "Clients need the CA of the node's --tls-cert."
        return lines + [trust + (hasContext ? " The context '\(context)' is now the current one." : "")]
    }

    private var nextSteps: [String] {
        var lines: [String] = []
        if isAdopted {
            lines += ["", "The node's keys are in \(machine.keys.path). Adopt the other nodes one at a time."]
            if kit == nil { lines.append("Then write a recovery kit with: thalweg cluster recovery-kit FILE") }
        }
        if !revokedTokens.isEmpty {
            lines += ["", "The old machines' tokens are revoked: \(revokedTokens.joined(separator: ", "))."]
        }
        if let kit {
            lines += [
                "", "The recovery kit is \(kit). Move it off this machine, and keep it elsewhere:",
                "it holds the cluster's keys, and a restore needs it.",
            ]
        }
        if let token {
            lines += ["", "Within an hour, run this on two more machines:"]
            lines.append("  thalweg cluster setup --address HOST --join \(token)")
            if restore != nil { lines.append("On a machine of the old cluster, add --set-aside.") }
        }
        return lines
    }
}
