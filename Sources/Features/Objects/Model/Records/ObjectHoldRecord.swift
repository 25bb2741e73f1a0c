import Basics
package import Records
package import StateMachine

/// Something has yet to read a version, so neither `keepVersions` nor a time to live removes it.
package struct ObjectHoldRecord: Hashable, Sendable {
    /// In milliseconds: how much longer a version lives that is held when it expires.
    static let reprieve: Int64 = 3_600_000

    var key = Key(0)
    var objectKey = Key(0)
    var holder = Key(0)
}

extension ObjectHoldRecord: Record {
    static let ofObject = Index("object_hold_object", ["objectKey"])
    static let ofHolder = Index("object_hold_holder", ["holderKey"])

    package static let table = Table(
        number: 559,
        name: "object_hold",
        key: ["holdKey"],
        indexes: [ofObject, ofHolder],
        since: 6
    )
    package static let blank = ObjectHoldRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("holdKey", &key)
        try visitor.field("objectKey", &objectKey)
        try visitor.field("holderKey", &holder)
    }
}

struct ObjectHeld: InsertsRow {
    static let number: UInt64 = 1_747
    static let since: FeatureLevel = 6
    var row: ObjectHoldRecord
    init(_ row: ObjectHoldRecord) { self.row = row }
}

struct ObjectReleased: RemovesRow {
    typealias Row = ObjectHoldRecord
    static let number: UInt64 = 1_748
    static let since: FeatureLevel = 6
    var key: Key
    init(_ key: Key) { self.key = key }
}

/// A version has expired while it was held.
struct ObjectReprieved: EventKind, FieldCoded {
    static let number: UInt64 = 1_749
    static let since: FeatureLevel = 6
    static let blank = Self(key: Key(0), until: 0)
    var key: Key
    var until: GroupTime

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("objectKey", &key)
        try visitor.field("until", &until)
    }

    func apply(to state: any GroupState) throws {
        try state.rows(ObjectRecord.self).update(key) { $0.expiresAt = until }
    }

    var due: Due? { .at(until) }
}

extension Transaction {
    private var holds: Rows<ObjectHoldRecord> { state.rows(ObjectHoldRecord.self) }

    /// Keeps a version until its holder releases it. It needs feature level 6.
    package func hold(object key: Key, tenantID: String, for holder: Key) throws {
        guard try state.rows(ObjectRecord.self).get(key)?.name.tenantID == tenantID else { return }
        try emit(ObjectHeld(ObjectHoldRecord(key: newKey(), objectKey: key, holder: holder)))
    }

    package func holdsObjects(_ holder: Key) throws -> Bool {
        try !holds.scan(ObjectHoldRecord.ofHolder, [.key(holder)], limit: 1).isEmpty
    }

    /// Also removes the versions that have stayed only for this holder.
    package func releaseObjects(of holder: Key) throws {
        for hold in try holds.scan(ObjectHoldRecord.ofHolder, [.key(holder)]) {
            try emit(ObjectReleased(hold.key))
            try removeIfSurplus(hold.objectKey)
        }
    }

    /// Removes a version beyond `keepVersions`, unless it is still held.
    func removeIfSurplus(_ key: Key) throws {
        guard let row = try state.rows(ObjectRecord.self).get(key), !row.isLatest, try !isHeld(row),
            let collection = try state.rows(CollectionRecord.self).get(row.collectionKey),
            let latest = try state.latest(row.name), row.version <= latest.version - collection.keepVersions
        else { return }
        try remove(row)
    }

    /// So is a version of which triggers are about to be notified.
    func isHeld(_ row: ObjectRecord) throws -> Bool {
        try !holds.scan(ObjectHoldRecord.ofObject, [.key(row.key)], limit: 1).isEmpty
            || row.size > 0 && state.arrival(of: row)?.dueAt != nil
    }

    /// An older version must not come back in the place of one that has expired, so the latest takes all with it.
    func expire(_ row: ObjectRecord) throws {
        if featureLevel >= 6, try (row.isLatest ? state.versions(of: row.name) : [row]).contains(where: isHeld) {
            return try emit(ObjectReprieved(key: row.key, until: now + ObjectHoldRecord.reprieve))
        }
        if row.isLatest { try removeObject(row.name) } else { try remove(row) }
    }
}
