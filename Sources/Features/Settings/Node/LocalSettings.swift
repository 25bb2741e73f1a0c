import Authentication
import CommandParsing
import FeatureKit
import Gateway
import Glibc
import Node
import ProcessKit
import Synchronization
import System

/// A node's copy of the settings, and the values that it runs with. The copy only ever gets settings that the node
/// could start with. Everything that changes it blocks.
final class LocalSettings: Sendable {
    private struct State {
        /// What the next start would use.
        var layers: OptionLayers
        var inForce: [String: LayeredValue]
        var awaitsCopy: Bool
        /// Why the cluster's newest settings are not in the copy.
        var problem: String?
        /// Makes the node read its files again.
        var reload: (@Sendable () -> Void)?
    }

    private let host: SettingsHost
    private let node: NodeContext
    private let state: Mutex<State>
    /// Held while the files are written.
    private let changing = Mutex(())

    init(_ host: SettingsHost, on node: NodeContext) {
        self.host = host
        self.node = node
        var layers = host.start.layers
        let inForce = layers.values
        layers.retentions = layers.nextRetentions
        layers.protections = layers.protections.adding(Protections(layers.words))
        state = Mutex(State(layers: layers, inForce: inForce, awaitsCopy: host.start.awaitsCopy))
        try? host.applyLive?(host.start.opened, node)
        // A node must start on a full disk, because that is how it is freed.
        adopt(layers.stored)
    }

    var layers: OptionLayers { state.withLock { $0.layers } }
    var awaitsCopy: Bool { state.withLock { $0.awaitsCopy } }
    var problem: String? { state.withLock { $0.problem } }

    var report: NodeReport {
        var report = state.withLock { NodeReport(inForce: $0.inForce, layers: $0.layers) }
        let unreadable = layers.unreadable.map { "'\($0.name)'" }.joined(separator: ", ")
        let remedy = "Add the key to its secrets key file and restart it, or set that again"
        report.problem =
            problem ?? (unreadable.isEmpty ? nil : "It runs without \(unreadable), which it cannot decrypt. \(remedy)")
        // Whoever configures nodes by hand may want them to differ.
        if host.start.layers.remembered.isFromSetup {
            report.claimDuties(layers, isVoter: node.isVoter)
        }
        report.claim(node.configuration.options[SecretBox.self]?.keyID, as: "secrets-key-file")
        if let backups = node.configuration.backups {
            report.claim(backups.keys.first?.id, as: "backup-key-file", scope: backups.directory)
        }
        return report
    }

    /// Whether the node, until it restarts, would delete what these settings keep.
    func keepsLess(than settings: StoredSettings) -> Bool {
        var next = layers
        next.stored = settings
        return next.keepsLonger(than: state.withLock { $0.inForce })
    }

    func onChangedFiles(_ reload: @escaping @Sendable () -> Void) { state.withLock { $0.reload = reload } }

    /// Throws a message unless the node could start with these layers.
    @discardableResult
    func check(_ next: OptionLayers) throws -> OpenedOptions {
        let opened = try host.check(next)
        let inForce = state.withLock { $0.inForce }
        // A start tolerates a folder that is not mounted, but a new one must be there.
        for (name, value) in next.values where next[name]?.option.completion == .directory {
            guard let path = value.entry?.values.last, path.hasPrefix("/"), inForce[name]?.words != value.words else {
                continue
            }
            let mustExist = next[name]?.traits.mustExist != false
            let found = Share.ask(path) { Self.obstacle(toWriting: path, mustExist: mustExist) }
            guard let obstacle = found ?? "it does not respond. Check the share's server" else { continue }
            throw NodeFailure("Cannot write to '\(value.words.joined())': \(obstacle).")
        }
        return opened
    }

    /// With its remedy. Blocks.
    private static func obstacle(toWriting folder: String, mustExist: Bool) -> String? {
        var path = folder
        while !mustExist, access("\(path)/.", F_OK) != 0, errno == ENOENT, let slash = path.lastIndex(of: "/") {
            path.removeSubrange(slash...)
        }
        guard access("\(path)/.", W_OK) != 0 else { return nil }
        let code = errno
        let reason = DataFolder.lastError()
        let remedy =
            switch code {
            case EACCES: "Let the server's user write to that folder"
            case EROFS: "Mount it writable, and under systemd add it to the unit's ReadWritePaths"
            default: "Create or mount that folder"
            }
        return "\(reason). \(remedy)"
    }

    /// Tries the named settings. The checks of a start come after the folders, whose findings explain more.
    func trial(of names: [String], in next: OptionLayers) async -> SettingsTrial {
        let data = node.folder.path
        var trial = (try? await offload { SettingsTrial(folders: names, of: next, data: data) }) ?? SettingsTrial()
        guard trial.refusals.isEmpty else { return trial }
        do {
            let opened = try await offload { try self.check(next) }
            try await host.tryServices(opened, names, &trial)
        } catch {
            trial.refusals.append("\(error)")
        }
        return trial
    }

    func deletions(by names: [String], in next: OptionLayers) -> [String] {
        next.deletions(by: names, after: state.withLock { $0.inForce })
    }

    /// Takes the settings into the copy, or notes why not.
    func adopt(_ settings: @autoclosure () -> StoredSettings) {
        changing.withLock { _ in
            var next = layers
            let before = next.stored
            next.change(to: settings())
            var problem: String?
            do {
                let opened = next.stored == before ? nil : try check(next)
                try save(next, withCopy: !awaitsCopy)
                state.withLock { [next] in $0.layers = next }
                if let opened { try reloadFiles(from: opened, next) }
            } catch {
                problem = "\(error)"
            }
            guard state.withLock({ exchange(&$0.problem, with: problem) }) != problem, let problem else { return }
            node.logger.error("cannot keep the cluster's settings", metadata: ["error": "\(problem)"])
        }
    }

    /// The first copy of a joining node. It is not checked: without it the node cannot serve anyway.
    func receive(_ settings: StoredSettings, from members: [NodeReport]) throws {
        try changing.withLock { _ in
            var next = layers
            next.stored = settings
            next.takeRetentions(of: members)
            try save(next, withCopy: true)
            state.withLock { [next] state in
                state.layers = next
                state.awaitsCopy = false
            }
            // They alone are no reason to start again.
            try? applyLive(host.check(next), next)
        }
    }

    private func save(_ layers: OptionLayers, withCopy: Bool) throws {
        func keep<File: SettingsFile>(_ file: File) throws {
            if (try? File.load(from: node.folder.path)) != file { try file.save(in: node.folder.path) }
        }
        try keep(layers.protections)
        try keep(layers.retentions)
        if withCopy { try keep(layers.stored) }
    }

    private func applyLive(_ opened: OpenedOptions, _ layers: OptionLayers) throws {
        try host.applyLive?(opened, node)
        let values = layers.values
        for declaration in layers.declarations where declaration.traits.isLive {
            state.withLock { $0.inForce[declaration.name] = values[declaration.name] }
        }
    }

    /// Puts those settings in force that need no restart.
    private func reloadFiles(from opened: OpenedOptions, _ layers: OptionLayers) throws {
        let (inForce, reload) = state.withLock { ($0.inForce, $0.reload) }
        let values = layers.values
        try applyLive(opened, layers)
        // After a rotation of the secrets key, the same content has another ciphertext.
        for (name, content) in host.start.opened.contents where layers[name]?.traits.blank == nil {
            if opened.contents[name] == content { state.withLock { $0.inForce[name] = values[name] } }
        }
        guard let reload else { return }
        for (name, file) in host.start.opened.files where layers[name]?.traits.blank != nil {
            guard values[name] != inForce[name], let content = opened.contents[name] else { continue }
            try file.replace(with: content)
            reload()
            state.withLock { $0.inForce[name] = values[name] }
        }
    }
}
