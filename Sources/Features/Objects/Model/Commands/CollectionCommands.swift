package import Basics
import ProcessEngine
package import Records
package import StateMachine

extension Access {
    /// Its settings decide what is deleted.
    fileprivate func requireKeeping(_ collection: String, tenantID: String) throws {
        try require(.createObject, inCollection: collection, tenantID: tenantID)
        try require(.deleteObject, inCollection: collection, tenantID: tenantID)
    }
}

/// Creates a collection, or replaces its settings.
package struct SaveCollection: CommandKind, FieldCoded {
    package static let number: UInt16 = 202
    package static let name = "SAVE_COLLECTION"
    package static let blank = Self(.blank)

    private var wanted: CollectionRecord

    package init(_ wanted: CollectionRecord) { self.wanted = wanted }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try wanted.fields(&visitor)
    }

    package var group: GroupID { ObjectUpkeep.home }
    package var tenantID: String { wanted.tenantID }
    package var culprit: Culprit { .command(.command, name: "a collection") }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.requireKeeping(wanted.name, tenantID: tenantID)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        try checkBounds()
        var row = try transaction.collectionOrNew(wanted.name, tenantID: tenantID).row
        if row.objectCount > 0, !row.indexes.elementsEqual(wanted.indexes, by: { $0.hasSameBytes(as: $1) }) {
            row.indexedThrough = Key(0)
        }
        (row.indexes, row.keepVersions, row.timeToLive) = (wanted.indexes, wanted.keepVersions, wanted.timeToLive)
        if let type = wanted.type { _ = try transaction.dataType(type, tenantID: tenantID) }
        row.type = wanted.type
        try transaction.emit(CollectionSaved(row))
        return .done
    }

    private func checkBounds() throws(Rejection) {
        let paths = wanted.indexes
        let arePaths = paths.allSatisfy { path in
            path.utf8.count <= 256 && !path.split(separator: ".", omittingEmptySubsequences: false).contains("")
        }
        guard arePaths, paths.count <= ObjectLimits.indexes, Set(paths).count == paths.count else {
            throw Rejection(
                .invalidArgument,
                "'indexes' must have at most \(ObjectLimits.indexes) different paths like 'customer.id'"
            )
        }
        guard ObjectLimits.versions.contains(wanted.keepVersions),
            ObjectLimits.timeToLive.contains(wanted.timeToLive ?? 1)
        else { throw Rejection(.invalidArgument, "'keepVersions' or 'timeToLive' is out of range") }
    }
}

/// Deletes an empty collection.
package struct DeleteCollection: CommandKind, FieldCoded {
    package static let number: UInt16 = 203
    package static let name = "DELETE_COLLECTION"
    package static let blank = Self("", tenantID: "")

    private var collection: String
    package private(set) var tenantID: String

    package init(_ collection: String, tenantID: String) {
        self.collection = collection
        self.tenantID = tenantID
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("collection", &collection)
        try visitor.field("tenantId", &tenantID)
    }

    package var group: GroupID { ObjectUpkeep.home }
    package var culprit: Culprit { .command(.command, name: "the deletion of a collection") }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.requireKeeping(collection, tenantID: tenantID)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        guard let row = try transaction.state.collection(collection, tenantID: tenantID) else {
            throw Rejection(.notFound, "There is no collection '\(collection)'")
        }
        guard row.objectCount == 0 else {
            throw Rejection(
                .invalidState,
                "The collection '\(collection)' still has objects (\(row.objectCount)). Delete them first"
            )
        }
        let limit = ObjectLimits.foldersDeletedAtOnce
        let folders = try transaction.state.rows(ObjectEntryRecord.self)
            .scan(ObjectEntryRecord.byName, [.text(tenantID), .text(collection)], limit: limit + 1)
        guard folders.count <= limit else {
            throw Rejection(.invalidState, "'\(collection)' has over \(limit) empty folders. Delete it through WebDAV")
        }
        let partials = try transaction.state.rows(ObjectRecord.self)
            .scan(ObjectRecord.byName, [.text(tenantID), .text(collection)], limit: limit + 1)
        guard partials.count <= limit else {
            throw Rejection(.invalidState, "'\(collection)' has over \(limit) interrupted uploads. Try again in a day")
        }
        for partial in partials { try transaction.remove(partial) }
        for folder in folders { try transaction.emit(ObjectEntryRemoved(folder.key)) }
        try transaction.removeLocks(within: ObjectName(in: collection, tenantID: tenantID))
        try transaction.emit(CollectionRemoved(row.key))
        return .done
    }
}
