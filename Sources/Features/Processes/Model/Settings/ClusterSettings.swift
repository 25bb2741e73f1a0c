import Basics
import Records

/// Changes the settings that all groups share: cluster variables, global task listeners and the engine's options.
struct SharedSettings: EnginePart, EmitsEvents, UsesTransaction, UsesTransfers {
    let core: Core<Self>

    /// - Returns: nil, because the answer comes when all groups of instances have the change.
    func changeSetting(_ command: Command.ChangeSetting, request: RequestID) throws -> Answer? {
        let event = SettingChanged(try checked(command), isRemoved: command.action == .delete)
        try emit(event)
        transaction.receipt = .transfer(try transfers.sendToAllGroups(awaitedBy: request) { _ in .setting(event) })
        return nil
    }

    /// The setting with its key.
    private func checked(_ command: Command.ChangeSetting) throws -> ClusterSetting {
        switch command.setting {
        case .variable(var variable):
            let all = try state.clusterVariables()
            variable.key = try key(for: command, known: all.first { $0.isSameVariable(as: variable) }?.key)
            if command.action != .delete { try checkRoom(for: all.filter { $0.key != variable.key } + [variable]) }
            return .variable(variable)
        case .listener(var listener):
            let all = try state.globalListeners()
            let known = all.first { $0.listenerID.hasSameBytes(as: listener.listenerID) }
            listener.key = try key(for: command, known: known?.key)
            let limit = environment.limits.globalListeners
            guard known != nil || all.count < limit else {
                throw Rejection(.invalidState, "There can be at most \(limit) global task listeners. Delete one first")
            }
            return .listener(listener)
        case .limit(var limit):
            limit.id = try key(
                for: command,
                known: state.jobLimit(limit.kind, limit.name, tenantID: limit.tenantID)?.id
            )
            return .limit(limit)
        case .options: return command.setting
        case .health(var health):
            let known = try state.providerHealth().first { $0.isAbout(sameProviderAs: health) }
            health.key = try key(for: command, known: known?.key)
            return .health(health)
        }
    }

    private func key(for command: Command.ChangeSetting, known: Key?) throws -> Key {
        let title = command.setting.title
        switch (command.action, known) {
        case (.create, nil): return newKey()
        case (.create, _):
            throw Rejection(.alreadyExists, "The name is taken: \(title) exists already. Update it instead")
        case (_, let key?): return key
        case (_, nil): throw Rejection(.notFound, "Cannot find \(title)")
        }
    }

    /// Every group keeps all of them, and a new group gets them in one entry.
    private func checkRoom(for variables: [ClusterVariableRecord]) throws {
        let limits = environment.limits
        let bytes = variables.reduce(0) { $0 + $1.byteCount }
        guard variables.count > limits.clusterVariables || bytes > limits.clusterVariableBytes else { return }
        throw Rejection(
            .invalidArgument,
            "There can be at most \(limits.clusterVariables) cluster variables of \(limits.clusterVariableBytes) bytes "
                + "in all, but that would make \(variables.count) of \(bytes) bytes. Shorten or delete some"
        )
    }

    /// The settings to send to a new group.
    func allSettings() throws -> [ClusterSetting] {
        let limits = environment.hasJobLimits ? try state.rows(JobLimitRecord.self).scan(limit: .max) : []
        return try limits.map(ClusterSetting.limit) + state.clusterVariables().map { .variable($0) }
            + state.globalListeners().map { .listener($0) }
            + state.rows(EngineOptionsRecord.self).scan(limit: 1).map { .options($0) }
            + state.providerHealth().map { .health($0) }
    }
}
