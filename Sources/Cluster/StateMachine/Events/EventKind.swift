public import Basics
public import Records

/// A kind of event. Events are what is replicated: the leader decides them, and every replica applies them in the same
/// order. One declaration gives its number, its fields and its effect on the rows.
public protocol EventKind: Hashable, Sendable, BinaryCodable {
    /// Its number in the log, which is never reused: an encoding that changes other than by added fields gets a new
    /// number. Each module has a range (`Module`).
    static var number: UInt64 { get }
    /// The feature level that the cluster must have before it is emitted: members of earlier releases would not know
    /// it. That of a new kind is one more than the last release supports (`Catalogue.featureLevel`).
    static var since: FeatureLevel { get }

    /// Applies the event. It must decide nothing, since the leader already did.
    ///
    /// - Throws: storage errors; the transaction must then be rolled back.
    func apply(to state: any GroupState) throws

    /// When something is due because of it.
    var due: Due? { get }
    /// The counter that it increments.
    var counter: EventCounter? { get }
    /// The size of the users' data in it.
    var contentBytes: Int { get }
    /// A notice for the machine and the replica.
    var notice: MachineNotice? { get }
}

extension EventKind {
    public static var since: FeatureLevel { .floor }
    public var due: Due? { nil }
    public var counter: EventCounter? { nil }
    public var contentBytes: Int { 0 }
    public var notice: MachineNotice? { nil }
}

/// When the scheduler has to check again.
public enum Due: Hashable, Sendable {
    case at(GroupTime)
    case now
    /// At once if any payer is throttled.
    case nowWhereWorkRests
}

/// The effects of events that concern the machine as a whole.
public enum MachineNotice: Hashable, Sendable {
    /// An item was quarantined.
    case quarantined(QuarantineRecord)
    /// A quarantine was lifted.
    case lifted(subject: String)
    case featureLevel(FeatureLevel)
}

/// An event that inserts a row.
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

/// An event that replaces a row.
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

/// An event that deletes a row.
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
