import BPMNModel
import Basics
import JSONSchema
import Records

/// The versions of a type that hold for an instance.
struct TypeVersions {
    /// The one that it began with, and each later one that only accepts more. Empty if the type is younger.
    var taken: [FileVersionRecord] = []
    /// The first of the versions after those.
    var refused: FileVersionRecord?
}

extension DataTypes {
    /// An instance begins with the version that was the latest at its `typesKey`. Without one, that is its start, or
    /// the deployment of its definition if that is later.
    ///
    /// - Parameter instance: nil for one that is about to start.
    func versions(of type: String, in process: CompiledProcess, _ instance: ProcessInstanceRecord?) throws
        -> TypeVersions
    {
        guard let name = TypeName(type) else { return TypeVersions() }
        let definition = process.definition
        guard var instance, name.version == nil else {
            return TypeVersions(taken: try state.typeFile(name, tenantID: definition.tenantID).map { [$0] } ?? [])
        }
        let since = instance.typesKey == nil ? instance.startedAt : instance.migratedAt ?? instance.startedAt
        var later: [FileVersionRecord] = []
        while let file = try state.newestFile(
            nil,
            name.fileName,
            tenantID: definition.tenantID,
            where: { $0.version < later.last?.version ?? .max && $0.imports != nil && $0.isKept(after: since) }
        ) {
            let isOfDefinition = instance.typesKey == nil && file.deploymentKey <= definition.deploymentKey
            if try isOfDefinition || arrival(of: file) < instance.typesKey ?? instance.key {
                return try versions(from: file, then: later.reversed())
            }
            later.append(file)
        }
        // A called instance may have a type that is younger than its caller.
        guard instance.typesKey ?? instance.key < instance.key else { return TypeVersions() }
        instance.typesKey = nil
        return try versions(of: type, in: process, instance)
    }

    private func versions(from first: FileVersionRecord, then later: [FileVersionRecord]) throws -> TypeVersions {
        var (versions, current) = (TypeVersions(taken: [first]), first)
        for file in later {
            if try transaction.runtime(Engine.self).dataTypes.isCompatible(file.key, with: current.key, in: state) {
                (current, versions.refused) = (file, nil)
                versions.taken.append(file)
            } else if versions.refused == nil, file.deletedAt == nil {
                versions.refused = file
            }
        }
        return versions
    }

    func arrival(of file: FileVersionRecord) throws -> Key {
        try state.rows(TypeArrivalRecord.self).get(file.key)?.arrivalKey ?? Key(0)
    }

    // MARK: Migrations

    /// Whether a migration would give an instance another version of a type.
    func hasOlderTypes(_ instance: InstanceContext) throws -> Bool {
        guard transaction.featureLevel >= 6 else { return false }
        return try instance.process.typeNames.contains { type in
            let own = try versions(of: type, in: instance.process, instance.record).taken.last
            return try own?.key != versions(of: type, in: instance.process, nil).taken.last?.key
        }
    }

    /// Whether a migration gives an instance the latest types. A change of its own model leaves them alone.
    func takesLatestTypes(in target: CompiledProcess) -> Bool {
        transaction.featureLevel >= 6 && !target.definition.isPrivate && !target.typeNames.isEmpty
    }
}

extension FileVersionRecord {
    fileprivate func isKept(after time: GroupTime) -> Bool { deletedAt.map { $0 > time } ?? true }
}
