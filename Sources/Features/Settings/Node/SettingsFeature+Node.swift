import AlarmsFeature
import Basics
import Gateway
package import Node
import System

/// What `serve` hands to the node about its own options.
package struct SettingsHost: Sendable {
    let start: StartSettings
    /// Throws a message unless the server could start with these layers.
    let check: @Sendable (OptionLayers) throws -> OpenedOptions
    let tryServices: ServiceTrial
    /// Puts those options in force that a running node follows.
    package var applyLive: (@Sendable (OpenedOptions, NodeContext) throws -> Void)?

    /// Uses the outside services that the named settings concern, and changes nothing in them.
    package typealias ServiceTrial = @Sendable (OpenedOptions, [String], inout SettingsTrial) async throws -> Void

    package init(
        _ start: StartSettings,
        tryServices: @escaping ServiceTrial,
        check: @escaping @Sendable (OptionLayers) throws -> OpenedOptions
    ) {
        self.start = start
        self.tryServices = tryServices
        self.check = check
    }
}

extension SettingsFeature {
    package func nodeService(on node: NodeContext) -> (any NodeService)? {
        let keeper = node.configuration.options[SettingsHost.self].map { SettingsKeeper($0, on: node) }
        return SettingsService(folder: node.folder.path, keeper: keeper)
    }

    /// Call it before the node serves anybody. A joining node waits here for its first copy of the settings.
    ///
    /// - Returns: false if the server must stop, or start again with that copy.
    package static func prepare(_ node: ThalwegNode, isStopping: () -> Bool) async throws -> Bool {
        guard let keeper = node.services[SettingsKeeper.self] else { return true }
        var nextNotice = ContinuousClock.now + .seconds(3)
        while keeper.local.awaitsCopy, try await !keeper.fetchCopy() {
            if isStopping() { return false }
            if .now >= nextNotice {
                keeper.node.logger.warning("no member has sent the cluster's settings yet; not serving until one does")
                nextNotice = .now + .seconds(60)
            }
            try await Task.sleep(for: .milliseconds(50))
        }
        let report = keeper.local.report
        if report.needsRestart { return false }
        for name in report.items.filter({ $0.value.source == .unknown }).keys.sorted() {
            keeper.node.logger.warning(
                "an earlier retention is not known, so nothing expires; give it once, as an option or a setting",
                metadata: ["option": "--\(name)"]
            )
        }
        keeper.local.onChangedFiles { [weak node] in node?.reloadServices() }
        keeper.watch(reportingTo: node.services.required((any HealthGateway).self))
        return true
    }

    /// Whether the node has found, on its return, that it started with outdated settings.
    package static func isRestartDue(_ node: ThalwegNode) -> Bool {
        node.services[SettingsKeeper.self]?.isRestartDue ?? false
    }
}

struct SettingsService: NodeService {
    let folder: String
    /// Nil for a node that is only opened for a recovery.
    let keeper: SettingsKeeper?

    /// Nil if the folder never recorded them.
    func retentions() throws -> Retentions? { try keeper?.local.layers.retentions ?? Retentions.load(from: folder) }

    func register(in services: inout Services) {
        services[SettingsService.self] = self
        services[SettingsKeeper.self] = keeper
    }

    func stop() { keeper?.stop() }

    var peerHandlers: [PeerHandler] {
        guard let keeper else { return [] }
        return [PeerHandler(SettingsQuestion.self) { question, _ in await keeper.answer(question) }]
    }

    func observer(of group: GroupID) -> (any StateObserver)? {
        group == .cluster ? keeper.map { CommittedSettings.Observer($0.committed) } : nil
    }
}
