package import Basics
package import Records

extension EngineCommands {
    static let settings: [any CommandKind.Type] = [Command.ChangeSetting.self]
}

extension Command {
    /// Changes a cluster-wide setting. It responds when the setting is in effect in every group.
    package static func changeSetting(_ action: ChangeSetting.Action, _ setting: ClusterSetting) -> Command {
        Command(ChangeSetting(action: action, setting: setting))
    }

    package struct ChangeSetting: Hashable, Sendable {
        package enum Action: UInt8, NumberedWord {
            case create = 0
            case update = 1
            case delete = 2
        }

        package var action = Action.create
        /// Identified by its name. The engine assigns its key.
        package var setting = ClusterSetting.options(.blank)
    }
}

extension Command.ChangeSetting: EngineCommand, FieldCoded {
    package static let number: UInt16 = 56
    package static let name = "CHANGE_SETTING"
    package static let blank = Self()

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("action", &action)
        try visitor.field("setting", &setting)
    }

    package var group: GroupID { EngineGroups.cluster }
    package var culprit: Culprit { .command(.command, name: "the change of \(setting.title)") }
    package var byteCount: Int { setting.heldBytes }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.sharedSettings.changeSetting(self, request: request)
    }
}
