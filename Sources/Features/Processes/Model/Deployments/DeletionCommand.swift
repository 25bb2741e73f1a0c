package import Records

extension Command {
    /// Deletes a deployed resource.
    package static func deleteResource(_ key: Key) -> Command { Command(DeleteResource(key: key)) }

    package struct DeleteResource: Hashable, Sendable {
        var key = Key(0)
    }
}

extension Command.DeleteResource: EngineCommand, FieldCoded {
    package static let number: UInt16 = 54
    package static let name = "DELETE_RESOURCE"
    package static let blank = Self()

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("resourceKey", &key)
    }

    /// Where there are several groups of instances, none of them can decide it.
    package var place: CommandPlace { .group(EngineGroups.cluster) }
    package var culprit: Culprit { .command(.command, name: "the deletion of resource \(key)") }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.deployments.deleteResource(key, request: request)
    }
}
