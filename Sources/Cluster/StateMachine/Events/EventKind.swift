public import Identifiers
public import Records

/// A fact. Events are what is replicated: the leader decides them, every replica applies them in the same order
/// (state.md, section 1). A kind of event is one declaration: its number, its fields, and what it does to the rows.
public protocol EventKind: Hashable, Sendable, BinaryCodable {
    /// Its kind in the log, given once and never again: a form that changes other than by added fields gets a new
    /// number. Each module has a range (`Module`).
    static var number: UInt64 { get }
    /// The feature level that the cluster must have before it is emitted: members of earlier releases would not know
    /// it. That of a new kind is one more than the last release supports (`Catalogue.featureLevel`).
    static var since: FeatureLevel { get }

    /// Carries the event out. No decisions: what it means was decided when it was made.
    ///
    /// - Throws: whatever the storage throws; the transaction is then to be rolled back.
    func apply(to state: any GroupState) throws

    /// When something is due because of it.
    var due: Due? { get }
    /// What counts it.
    var counter: EventCounter? { get }
    /// Bytes of what users bring along in it.
    var contentBytes: Int { get }
    /// What the machine itself, and the replica, take note of.
    var notice: MachineNotice? { get }
}

extension EventKind {
    public static var since: FeatureLevel { .first }
    public var due: Due? { nil }
    public var counter: EventCounter? { nil }
    public var contentBytes: Int { 0 }
    public var notice: MachineNotice? { nil }
}

/// When the scheduler has to look again.
public enum Due: Hashable, Sendable {
    case at(GroupTime)
    case now
    /// At once if work rests because its payer has used up its share.
    case nowWhereWorkRests
}

/// What events say that concerns the machine as a whole.
public enum MachineNotice: Hashable, Sendable {
    /// Something is put aside.
    case quarantined(QuarantineRecord)
    /// It may go on.
    case lifted(subject: String)
    case featureLevel(FeatureLevel)
}

/// An event that is a new row.
public protocol InsertsRow: EventKind {
    associatedtype Row: Record

    var row: Row { get }
    init(_ row: Row)
}

extension InsertsRow {
    public static var shape: [FieldShape]? { Row.shape }
    public func write(to writer: inout ByteWriter) { row.write(to: &writer) }
    public init(from reader: inout ByteReader) throws { self.init(try Row(from: &reader)) }
    public func apply(to state: any GroupState) throws { try state.insert(row) }
}

/// An event that is a row's new form.
public protocol ReplacesRow: EventKind {
    associatedtype Row: Record

    var row: Row { get }
    init(_ row: Row)
}

extension ReplacesRow {
    public static var shape: [FieldShape]? { Row.shape }
    public func write(to writer: inout ByteWriter) { row.write(to: &writer) }
    public init(from reader: inout ByteReader) throws { self.init(try Row(from: &reader)) }
    public func apply(to state: any GroupState) throws { try state.rows(Row.self).update(row.id) { $0 = row } }
}

/// An event that takes a row away.
public protocol RemovesRow: EventKind {
    associatedtype Row: Record where Row.ID == Key

    var key: Key { get }
    init(_ key: Key)
}

extension RemovesRow {
    public static var shape: [FieldShape]? { nil }
    public func write(to writer: inout ByteWriter) { writer.write(key) }
    public init(from reader: inout ByteReader) throws { self.init(try reader.key()) }
    public func apply(to state: any GroupState) throws { try state.rows(Row.self).remove(key) }
}
