package import InstanceRecords
import Records

/// Collects the notes of one command in their stored form.
///
/// Each note is the distance of its event from the previous note's, a byte of flags, and the fields that these name.
/// An owner is written only when it changes.
package struct EventNotes {
    fileprivate enum Flag {
        static let owner: UInt8 = 1
        static let variant: UInt8 = 2
        static let name: UInt8 = 4
        static let detail: UInt8 = 8
        static let key: UInt8 = 16
        static let ending: UInt8 = 32
        /// Follows an owner whose instance is traced.
        static let trace: UInt8 = 64
    }

    /// Who caused the command's events, where its request does not say so.
    package var actor: EventActor?
    /// Of the event that is being noted, among the command's.
    var place = 0
    private var writer = ByteWriter(reserving: 0)
    private var lastPlace = 0
    private var owner = EventOwner()
    private var isOwnerWritten = true
    /// Whether the owner's instance is a dry run. That has no events, so it fires no trigger.
    private var isDryRun = false

    var bytes: [UInt8] { writer.bytes }

    /// Adds a note about something that belongs to no instance.
    package mutating func add(
        owner: EventOwner,
        variant: UInt8 = 0,
        name: String = "",
        detail: String = "",
        key: Key? = nil
    ) {
        (self.owner, isOwnerWritten) = (owner, false)
        write(variant, name, detail, key)
    }

    /// Adds a note about something of an instance. If that is not in the state, only administrators get the event.
    package mutating func add(
        instance: Key,
        in state: any GroupState,
        variant: UInt8 = 0,
        name: String = "",
        detail: String = "",
        key: Key? = nil,
        ending: EventEnding? = nil
    ) throws {
        if owner.instance?.key != instance {
            guard let row = try state.processInstance(instance) else {
                return add(owner: EventOwner(), variant: variant, name: name, detail: detail, key: key)
            }
            try choose(row, state)
        }
        write(variant, name, detail, key, ending)
    }

    /// Adds a note about an instance as the event leaves it.
    package mutating func add(_ instance: ProcessInstanceRecord, in state: any GroupState, key: Key? = nil) throws {
        try choose(instance, state)
        write(0, "", "", key)
    }

    /// Adds a note that was read before.
    mutating func add(_ note: EventNote, at place: Int) {
        if note.owner != owner { (owner, isOwnerWritten) = (note.owner, false) }
        self.place = place
        write(note.variant, note.name, note.detail, note.key, note.ending)
    }

    private mutating func choose(_ row: ProcessInstanceRecord, _ state: any GroupState) throws {
        var version = owner.instance?.version ?? 0
        if owner.instance?.definitionKey != row.definitionKey {
            let definition = try state.definition(row.definitionKey)
            (owner.resourceID, version) = (definition?.processID ?? "", definition?.version ?? 0)
            isDryRun = definition?.isDryRun == true
        }
        owner.tenantID = row.tenantID
        owner.instance = .init(
            key: row.key,
            definitionKey: row.definitionKey,
            version: version,
            businessID: row.businessID,
            traceParent: row.traceParent
        )
        isOwnerWritten = false
    }

    private mutating func write(
        _ variant: UInt8,
        _ name: String,
        _ detail: String,
        _ key: Key?,
        _ ending: EventEnding? = nil
    ) {
        if isDryRun, owner.instance != nil { return }
        if writer.bytes.isEmpty { writer = ByteWriter(reserving: 256) }
        var flags: UInt8 = isOwnerWritten ? 0 : Flag.owner
        if variant != 0 { flags |= Flag.variant }
        if !name.isEmpty { flags |= Flag.name }
        if !detail.isEmpty { flags |= Flag.detail }
        if key != nil { flags |= Flag.key }
        if ending != nil { flags |= Flag.ending }
        let trace = isOwnerWritten ? nil : owner.instance?.traceParent
        if trace != nil { flags |= Flag.trace }
        writer.write(UInt64(place - lastPlace))
        writer.write(flags)
        if !isOwnerWritten { owner.write(to: &writer) }
        if let trace { writer.write(trace) }
        if variant != 0 { writer.write(variant) }
        if !name.isEmpty { writer.write(name) }
        if !detail.isEmpty { writer.write(detail) }
        if let key { writer.write(key.rawValue) }
        if let ending {
            writer.write(ending.startedAt)
            writer.write(ending.label)
        }
        (lastPlace, isOwnerWritten) = (place, true)
    }

    /// Reads stored notes, each with the position of its event among the `count` of its command, until `body` returns
    /// false.
    static func read(_ bytes: [UInt8], count: Int, _ body: (Int, EventNote) -> Bool) throws {
        var reader = ByteReader(bytes)
        var (place, note) = (0, EventNote())
        while !reader.isAtEnd {
            let (distance, flags) = (try reader.unsigned(), try reader.byte())
            guard distance < UInt64(count - place), flags < Flag.trace * 2 else {
                throw DecodingFailure("Expected a note on one of \(count) events at byte \(reader.position)")
            }
            place += Int(distance)
            if flags & Flag.owner != 0 { note.owner = try EventOwner(from: &reader) }
            if flags & Flag.trace != 0, case let trace = try reader.string() {
                note.owner.instance?.traceParent = trace
            }
            note.variant = flags & Flag.variant != 0 ? try reader.byte() : 0
            note.name = flags & Flag.name != 0 ? try reader.string() : ""
            note.detail = flags & Flag.detail != 0 ? try reader.string() : ""
            note.key = flags & Flag.key != 0 ? try reader.key() : nil
            note.ending =
                flags & Flag.ending != 0
                ? EventEnding(startedAt: try reader.groupTime(), label: try reader.string()) : nil
            guard body(place, note) else { return }
        }
    }
}

extension EventOwner {
    fileprivate func write(to writer: inout ByteWriter) {
        writer.write(tenantID)
        writer.write(resourceID)
        writer.write(instance) { writer, instance in
            writer.write(instance.key.rawValue)
            writer.write(instance.definitionKey.rawValue)
            writer.write(instance.version)
            writer.write(instance.businessID)
        }
    }

    fileprivate init(from reader: inout ByteReader) throws {
        self.init(tenantID: try reader.optionalString(), resourceID: try reader.string())
        instance = try reader.optional {
            Instance(
                key: try $0.key(),
                definitionKey: try $0.key(),
                version: try $0.int32(),
                businessID: try $0.optionalString()
            )
        }
    }
}
