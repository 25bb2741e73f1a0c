package import Basics
package import Records

extension EngineCommands {
    static let layouts: [any CommandKind.Type] = [Command.ChangeLayout.self]
}

extension Command {
    /// Replaces the placement table, provided that the new one is the next version of it.
    package static func changeLayout(_ layout: ClusterLayoutRecord) -> Command { Command(ChangeLayout(layout: layout)) }

    struct ChangeLayout: Hashable, Sendable {
        var layout = ClusterLayoutRecord.blank
    }
}

extension Command.ChangeLayout: EngineCommand, FieldCoded {
    static let number: UInt16 = 125
    static let name = "CHANGE_PLACEMENT"
    static let blank = Self()

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("version", &layout.version)
        try visitor.field("counts", &layout.counts)
        try visitor.blob("content", &layout.content)
    }

    var group: GroupID { EngineGroups.cluster }
    var culprit: Culprit { .command(.command, name: "version \(layout.version) of the placement") }

    func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.addedGroups.changeLayout(to: layout)
        return .done
    }
}

extension Answer {
    /// The request belongs to another group, which has its slot or has taken over its idempotency key. Nothing was
    /// executed, and the gateway retries there. Clients never see this.
    package struct Redirection: AnswerKind {
        package static let number: UInt16 = 51

        package let group: GroupID
        /// The instance whose result is awaited, if a receipt says that the request created it in that group.
        package let instance: Key?

        package init(to group: GroupID, instance: Key? = nil) {
            self.group = group
            self.instance = instance
        }

        package init(from reader: inout ByteReader) throws {
            group = try reader.group()
            instance = try Key?(from: &reader)
        }

        package func write(to writer: inout ByteWriter) {
            writer.write(group)
            instance.write(to: &writer)
        }

        package var receipt: Receipt? { nil }
    }
}
