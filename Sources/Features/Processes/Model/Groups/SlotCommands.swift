package import Basics
import Records

extension EngineCommands {
    static let slots: [any CommandKind.Type] = [Command.MoveSlots.self, Command.RetireGroup.self]
}

/// Commands that the leader of group 0 repeats until they have taken effect.
extension Command {
    /// Makes a group start handing over slots. It does nothing if the move has started, or the group does not serve
    /// them in that epoch.
    package static func moveSlots(_ move: SlotMove) -> Command { Command(MoveSlots(move: move)) }

    /// Refused while the group has slots or running instances.
    package static func retireGroup(_ group: GroupID) -> Command { Command(RetireGroup(group: group)) }

    struct MoveSlots: Hashable, Sendable {
        var move = SlotMoveRecord.blank.move
    }

    struct RetireGroup: Hashable, Sendable {
        var group: GroupID = 0
    }
}

extension Command.MoveSlots: EngineCommand, FieldCoded {
    static let number: UInt16 = 126
    static let name = "MOVE_SLOTS"
    static let blank = Self()

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("move", &move)
    }

    var group: GroupID { move.run.group }
    var culprit: Culprit { .command(.command, name: "the move of slots to group \(move.target)") }

    func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.slots.beginMove(move)
        return .done
    }
}

extension Command.RetireGroup: EngineCommand, FieldCoded {
    static let number: UInt16 = 127
    static let name = "RETIRE_GROUP"
    static let blank = Self()

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("groupId", &group)
    }

    var culprit: Culprit { .command(.command, name: "the retirement of group \(group)") }

    func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.slots.retire()
        return .done
    }
}
