import AlarmsFeature
import Authentication
import ClusterAdminFeature
import CommandParsing
import FileStores
import IdentityFeature
import InstalledFeatures
import Node
import Runner
import SettingsFeature
import StateMachine
import System

/// Fills the options that the command line leaves open from the data folder (`docs/internals/node.md`).
extension ServeCommand: LayeredArguments {
    static func completing(_ given: OptionWords) throws -> ServeCommand {
        var layers = OptionLayers(optionSummaries, commandLine: given)
        layers.isRescue = given["ignore-settings"] != nil
        let data = given["data"]?.last ?? ServeCommand().data
        let start = try StartSettings(layers, data: data) { layers in
            // A key file that is missing altogether is a mistake in the options.
            if let file = layers.values["secrets-key-file"]?.words.last {
                try layers.setAside {
                    try OwnRunnerOptions.keys(in: file, data: data).open($0.values.last ?? "", context: $0.context)
                        == nil
                }
            }
            return try explaining(layers, data: data) { try open(layers, data: data) }
        }
        try requireProtection(by: start.layers, data: data)
        var command = try explaining(start.layers, data: data) {
            // Mistakes of a plain command line are found, and reported, as the server starts.
            start.layers.inheritedNames.isEmpty
                ? try filled(with: start.opened.words)
                : try checked(start.opened, start.layers, isComplete: !start.awaitsCopy)
        }
        command.settings = start
        return command
    }

    private static func requireProtection(by layers: OptionLayers, data: String) throws {
        if let objection = layers.protections.objection(to: layers.words, folder: data) {
            // No option would help a folder of a newer release.
            _ = try FolderLevel(of: data, supported: Installation.installed.catalogue.featureLevel)
            throw ValidationError(objection)
        }
    }

    /// Adds where options come from that the operator did not type.
    private static func explaining<Value>(_ layers: OptionLayers, data: String, _ body: () throws -> Value) throws
        -> Value
    {
        do {
            return try body()
        } catch let error as ValidationError where !layers.inheritedNames.isEmpty {
            throw ValidationError(
                "\(error)\nThese options come from '\(data)/\(SettingsFolder.name)': "
                    + "\(layers.inheritedNames.joined(separator: ", ")). To start without them, add --ignore-settings."
            )
        }
    }

    private static func open(_ layers: OptionLayers, data: String) throws -> OpenedOptions {
        try OpenedOptions(layers) { sealed, context in
            try layers.values["secrets-key-file"]?.words.last.flatMap {
                try OwnRunnerOptions.keys(in: $0, data: data).open(sealed, context: context)
            }
        }
    }

    /// Runs the checks of a start that concern settings. Changes nothing.
    ///
    /// - Parameter isComplete: false while the cluster may still supply `auth`.
    private static func checked(_ opened: OpenedOptions, _ layers: OptionLayers, isComplete: Bool = true) throws
        -> ServeCommand
    {
        do {
            let command = try filled(with: opened.words)
            _ = (try command.retentionDuration(), try command.checkSettingRanges(), try command.budget())
            _ = try command.backups.settings(data: command.data, jobFolders: command.runner.settings.folderPaths)
            _ = try command.ldap.directory(hasLogin: command.login.auth)
            try command.growth.validate()
            if isComplete { try command.access.check(host: command.host, login: command.login) }
            if layers.values["alarms"]?.entry != nil { try command.alarms.checkShared() }
            return command
        } catch {
            throw ValidationError(opened.message(of: error))
        }
    }

    /// Checks the values that depend on no other option, file or setting, before `cluster setup` remembers them.
    func checkValues() throws {
        _ = (try retentionDuration(), try checkSettingRanges())
        try growth.validate()
        guard Logger.Level(rawValue: logLevel) != nil else {
            throw ValidationError("--log-level takes a level like 'info' or 'warning', not '\(logLevel)'.")
        }
    }

    /// The options that a restore or a recovery starts with. The cluster's settings come back with the data.
    var recordedArguments: [String] {
        Array(CommandLine.arguments.dropFirst(2)) + (settings?.layers.recordedArguments ?? [])
    }

    @Sendable
    private static func tryServices(_ opened: OpenedOptions, _ names: [String], _ trial: inout SettingsTrial)
        async throws
    {
        // The options name its files.
        defer { withExtendedLifetime(opened) {} }
        let command = try filled(with: opened.words)
        if names.contains(where: { $0.hasPrefix("ldap-") }) {
            for failure in try await command.ldap.directory(hasLogin: command.login.auth)?.trial() ?? [] {
                trial.note(failure, of: "the directory")
            }
        }
        if names.contains(where: { $0.hasPrefix("oidc-") }) {
            trial.note(await command.login.tryProvider(), of: "the identity provider")
        }
        for (name, use) in [("backup-dir", StoreUse.backup), ("lake", .lake)] {
            let isChanged = names.contains(name) || use == .backup && names.contains("backup-credentials-file")
            guard isChanged, let location = opened.words[name]?.last else { continue }
            let credentials = use == .backup ? try command.backups.credentials() : nil
            trial.note(
                try await offload { try tryBucket(at: location, for: use, credentials: credentials) },
                of: "the bucket"
            )
        }
    }

    func settingsHost() -> SettingsHost? {
        settings.map { start in
            var host = SettingsHost(start, tryServices: Self.tryServices) { [data] layers in
                try Self.requireProtection(by: layers, data: data)
                let opened = try Self.open(layers, data: data)
                _ = try Self.checked(opened, layers)
                return opened
            }
            host.applyLive = { try Self.filled(with: $0.words).growth.apply(to: $1) }
            return host
        }
    }

    /// Lets a joining node wait for the cluster's settings, and starts the program again if they change its options.
    ///
    /// - Returns: false if the node was stopped meanwhile.
    func awaitSettings(of node: ThalwegNode, until stop: StopRequest) async throws -> Bool {
        do {
            if try await SettingsFeature.prepare(node, isStopping: { stop.isRequested }) {
                try access.check(host: host, login: login)
                return true
            }
        } catch {
            await node.stop()
            throw error
        }
        await node.stop()
        if !stop.isRequested { try RestartInPlace().perform() }
        return false
    }
}
