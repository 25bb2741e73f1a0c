import Basics
package import Records
package import StateMachine

/// A file, or a folder with some of what it contains. A large folder takes several commands.
package struct FileSelection: Hashable, Sendable {
    /// What one command handles.
    package static let limit = 100

    package var root: ObjectName
    /// Names relative to the root; the empty one is the root itself.
    package var members = [""]
    /// What is expected of a root that is a file.
    package var condition = WriteCondition()
    package var lockTokens: [String]

    package init(_ root: ObjectName, lockTokens: [String]) { (self.root, self.lockTokens) = (root, lockTokens) }

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try root.fields(&visitor)
        try visitor.list("members", &members)
        try condition.fields(&visitor)
        try visitor.list("lockTokens", &lockTokens)
    }

    fileprivate func check(in state: any GroupState) throws {
        guard root.isFolder ? members.count <= Self.limit : members == [""] else {
            throw Rejection(.invalidArgument, "This takes one file, or at most \(Self.limit) members of a folder")
        }
        guard !root.isFolder else { return }
        guard let latest = try state.latest(root) else { throw root.missing }
        try condition.check(latest, root)
    }

    /// Whether this is a file that the caller is still delivering. A caller who may only upload may still rename and
    /// delete such a file.
    fileprivate func isUpload(of access: Access, in state: any GroupState) throws -> Bool {
        guard !root.isFolder, access.allows(.createObject, at: root) else { return false }
        let arrivals = try state.versions(of: root).map { try state.arrival(of: $0) }
        return arrivals.allSatisfy { $0?.subject == access.subject && $0?.formerName == nil }
    }

    fileprivate func remove(in transaction: Transaction) throws {
        try transaction.checkLocks(on: root, isWhole: true, tokens: lockTokens)
        try transaction.removeLocks(within: root)
        for name in members.map(root.appending) {
            try transaction.removeObject(name)
            try transaction.removeEntry(name)
        }
        try transaction.keep(folder: root.parent)
    }
}

package struct RemoveFiles: FileCommand {
    package static let number: UInt16 = 1_705
    package static let name = "REMOVE_FILES"
    package static let blank = Self(FileSelection(ObjectName(), lockTokens: []))

    private var files: FileSelection

    package init(_ files: FileSelection) { self.files = files }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try files.fields(&visitor)
    }

    package var target: ObjectName { files.root }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        if try access.allows(.deleteObject, at: target) || files.isUpload(of: access, in: state) { return }
        try access.require(.deleteObject, at: target)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        try files.check(in: transaction.state)
        try files.remove(in: transaction)
        return .done
    }
}

/// Copies or moves files within a tenant. The copies share their chunks with the originals.
package struct TransferFiles: FileCommand {
    package static let number: UInt16 = 1_706
    package static let name = "TRANSFER_FILES"
    package static let blank = Self(
        FileSelection(ObjectName(), lockTokens: []),
        to: ObjectName(),
        isMove: false,
        replaces: false
    )

    private var files: FileSelection
    private var toCollection: String
    private var toName: String
    private var isMove: Bool
    /// Whether a file that is in the way gets a new version.
    private var replaces: Bool

    package init(_ files: FileSelection, to target: ObjectName, isMove: Bool, replaces: Bool) {
        (self.files, self.toCollection, self.toName) = (files, target.collection, target.name)
        (self.isMove, self.replaces) = (isMove, replaces)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try files.fields(&visitor)
        try visitor.field("toCollection", &toCollection)
        try visitor.field("toName", &toName)
        try visitor.field("isMove", &isMove)
        try visitor.field("replaces", &replaces)
    }

    package var target: ObjectName { ObjectName(toName, in: toCollection, tenantID: files.root.tenantID) }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(.createObject, at: target)
        // An upload may have been appended to a file that the caller must not read.
        if try isMove && files.isUpload(of: access, in: state),
            access.allows(.readObject, at: files.root) || !access.allows(.readObject, at: target)
        {
            return
        }
        try access.require(.readObject, at: files.root)
        if isMove { try access.require(.deleteObject, at: files.root) }
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let (state, source) = (transaction.state, files.root)
        try files.check(in: state)
        try target.checkPath()
        guard source.isFolder == target.isFolder, !source.contains(target), !target.contains(source) else {
            throw Rejection(
                .invalidArgument,
                "The destination must be of the same kind, and outside of \(source.quoted)"
            )
        }
        if !replaces { try WriteCondition(exists: false).check(state.latest(target), target) }
        try transaction.checkLocks(on: target, isWhole: true, tokens: files.lockTokens)
        let collection = try destination(in: transaction)
        for member in files.members {
            let (from, to) = (source.appending(member), target.appending(member))
            let isObject = try copyObject(from, to: to, in: collection, transaction)
            let entry = try state.entry(from)
            if isObject, !to.isFolder { try transaction.removeEntry(to) }
            guard let entry else { continue }
            var row = try transaction.entryOrNew(to)
            (row.propertyNames, row.propertyValues) = (entry.propertyNames, entry.propertyValues)
            try transaction.emit(ObjectEntrySaved(row))
        }
        try transaction.keep(folder: target.isFolder ? target : target.parent)
        if isMove { try files.remove(in: transaction) }
        return .done
    }

    /// The copy of a whole collection gets its settings.
    private func destination(in transaction: Transaction) throws -> CollectionRecord {
        if let row = try transaction.state.collection(toCollection, tenantID: tenantID) { return row }
        var row = try transaction.collectionOrNew(toCollection, tenantID: tenantID).row
        if toName.isEmpty, files.root.name.isEmpty,
            let model = try transaction.state.collection(files.root.collection, tenantID: tenantID)
        {
            (row.indexes, row.keepVersions, row.timeToLive) = (model.indexes, model.keepVersions, model.timeToLive)
            row.type = model.type
        }
        try transaction.emit(CollectionSaved(row))
        return row
    }

    /// - Returns: whether there is such an object.
    private func copyObject(
        _ from: ObjectName,
        to: ObjectName,
        in collection: CollectionRecord,
        _ transaction: Transaction
    ) throws -> Bool {
        let state = transaction.state
        guard let latest = try state.latest(from) else { return false }
        try to.check()
        try collection.checkAccepts(latest, in: transaction)
        try transaction.dropPlaceholder(to)
        let isNew = try state.latest(to) == nil
        // A file takes its history along, unless that would push out the history of the file that it replaces.
        // Earlier attempts under a temporary name are no history.
        for older in try isMove && isNew ? state.versions(of: from).dropLast() : [] {
            if try from.isTemporary && state.arrival(of: older) != nil { continue }
            _ = try copy(older, to: to, in: collection, transaction)
        }
        let row = try copy(latest, to: to, in: collection, transaction)
        var formerName: String?
        if isMove, from.collection == to.collection {
            let waiting = try state.arrival(of: latest)
            formerName = waiting == nil ? from.name : waiting?.formerName
        }
        if to.isTemporary {
            let subject = transaction.subject ?? ""
            let arrival = ArrivalRecord(key: row.key, subject: subject, isNew: isNew, formerName: formerName)
            try transaction.emit(ArrivalSaved(arrival))
        } else {
            try transaction.announce(row, isNew: isNew, formerName: formerName)
        }
        return true
    }

    private func copy(
        _ source: ObjectRecord,
        to name: ObjectName,
        in collection: CollectionRecord,
        _ transaction: Transaction
    ) throws -> ObjectRecord {
        var event = ObjectCopied(sourceKey: source.key, key: transaction.newKey(), name: name)
        event.collectionKey = collection.key
        event.version = try transaction.supersede(transaction.state.latest(name), in: collection)
        event.createdAt = isMove ? source.createdAt : transaction.now
        let staysInCollection = isMove && source.collectionKey == collection.key
        event.expiresAt = staysInCollection ? source.expiresAt : collection.timeToLive.map { transaction.now + $0 }
        try transaction.emit(event)
        if !collection.indexes.isEmpty {
            let terms = IndexTerm.all(of: source.value, collection.indexes)
            try transaction.emit(ObjectIndexed(key: event.key, terms: terms))
        }
        return event.row(from: source)
    }
}

/// A new version with the content of another, which does not pass through the log again.
struct ObjectCopied: EventKind, FieldCoded {
    static let number: UInt64 = 1_714
    static let blank = Self(sourceKey: Key(0), key: Key(0), name: ObjectName())

    var sourceKey: Key
    var key: Key
    var name: ObjectName
    var collectionKey = Key(0)
    var version: Int64 = 0
    var createdAt: GroupTime = 0
    var expiresAt: GroupTime?

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("sourceKey", &sourceKey)
        try visitor.field("objectKey", &key)
        try name.fields(&visitor)
        try visitor.field("collectionKey", &collectionKey)
        try visitor.field("version", &version)
        try visitor.field("createdAt", &createdAt)
        try visitor.field("expiresAt", &expiresAt)
    }

    func row(from source: ObjectRecord) -> ObjectRecord {
        var row = source
        (row.key, row.name, row.collectionKey, row.version) = (key, name, collectionKey, version)
        (row.createdAt, row.expiresAt) = (createdAt, expiresAt)
        (row.isLatest, row.writeID, row.terms) = (true, nil, IndexTerm.none)
        return row
    }

    func apply(to state: any GroupState) throws {
        guard let source = try state.rows(ObjectRecord.self).get(sourceKey) else { return }
        try ObjectStored(row(from: source)).apply(to: state)
        guard var blob = try state.rows(BlobRecord.self).get(sourceKey) else { return }
        blob.key = key
        try state.insert(blob)
    }

    var due: Due? { expiresAt.map { .at($0) } }
}
