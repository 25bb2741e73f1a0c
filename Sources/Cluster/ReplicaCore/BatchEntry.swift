package import Basics
import RaftCore
import Records
package import StateMachine

/// The payload of one log entry: one batch's events, and the other values that all replicas must agree on.
///
/// Stored form: version, group time, key counter, chain, then the events. Compressed events have another version and
/// are preceded by their uncompressed size. Events of one kind are similar, so a large batch shrinks to a sixth in the
/// log, on the network and in the history (`docs/internals/node.md`).
package enum BatchEntry {
    package static let version: UInt8 = 2
    private static let compressedVersion: UInt8 = 3
    /// The maximum size of an entry, and of its uncompressed events (`docs/internals/node.md`).
    package static let byteLimit = 4 << 20
    /// The maximum size of an entry's header.
    package static let overheadLimit = 96
    /// Smaller batches are not worth compressing.
    private static let leastCompressed = 1_024
    /// Fewer bytes are not worth a Huffman code.
    private static let leastCoded = 16_384

    package struct Header: Hashable, Sendable {
        package var time: GroupTime
        package var keyCounter: Int64
        /// The checksum of these events, chained to all earlier ones. Detects damaged or out-of-sequence bytes before
        /// they are applied.
        package var chain: UInt32

        package init(time: GroupTime, keyCounter: Int64, chain: UInt32) {
            self.time = time
            self.keyCounter = keyCounter
            self.chain = chain
        }
    }

    /// A decoded header with its encoded events.
    struct Content {
        var header: Header
        /// Positioned at the first event.
        fileprivate var reader: ByteReader
        fileprivate var bytes: [UInt8]

        /// The checksum of the events, chained to `previous`.
        func chain(after previous: UInt32) -> UInt32 { BatchEntry.chain(after: previous, bytes[reader.position...]) }

        /// Decodes the events in order.
        func visitEvents(by catalogue: Catalogue, _ body: (Event) throws -> Void) throws {
            var reader = reader
            while !reader.isAtEnd { try body(try catalogue.event(from: &reader)) }
        }

        /// Applies the events in order.
        func applyEvents(by catalogue: Catalogue, to state: any GroupState) throws -> EventSummary {
            var reader = reader
            var summary = EventSummary()
            while !reader.isAtEnd { try catalogue.applyEvent(from: &reader, to: state, noting: &summary) }
            return summary
        }
    }

    /// Extends the checksum chain by some events.
    package static func chain(after previous: UInt32, _ eventBytes: ArraySlice<UInt8>) -> UInt32 {
        var checksum = CRC32C()
        checksum.add(previous)
        eventBytes.withUnsafeBytes { checksum.add($0) }
        return checksum.value
    }

    /// - Parameter compressor: nil leaves the events uncompressed.
    package static func encode(_ header: Header, eventBytes: [UInt8], by compressor: Compressor? = nil) -> [UInt8] {
        let level: Compressor.Level = eventBytes.count >= leastCoded ? .usual : .quick
        let frame = eventBytes.count >= leastCompressed ? compressor?.compress(eventBytes, level: level) : nil
        let content = frame ?? eventBytes
        var writer = ByteWriter(reserving: content.count + overheadLimit)
        writer.write(frame == nil ? version : compressedVersion)
        writer.write(header.time)
        writer.write(header.keyCounter)
        writer.write(UInt64(header.chain))
        if frame != nil { writer.write(UInt64(eventBytes.count)) }
        writer.append(contentsOf: content)
        return writer.bytes
    }

    /// Decodes a payload: the header, then each event.
    ///
    /// - Throws: `DecodingFailure`, `UnknownEventKind`, or what the bodies throw.
    @discardableResult
    package static func decode(
        _ payload: [UInt8],
        by catalogue: Catalogue,
        header checkHeader: (Header) throws -> Void = { _ in },
        event body: (Event) throws -> Void
    ) throws -> Header {
        let content = try open(payload, by: Decompressor())
        try checkHeader(content.header)
        try content.visitEvents(by: catalogue, body)
        return content.header
    }

    /// Decodes the header and decompresses the events.
    ///
    /// - Throws: `DecodingFailure`.
    static func open(_ payload: [UInt8], by decompressor: Decompressor) throws -> Content {
        var reader = ByteReader(payload)
        let header = try readHeader(&reader)
        guard payload.first == compressedVersion else { return Content(header: header, reader: reader, bytes: payload) }
        let count = try reader.unsigned()
        guard count < UInt64(byteLimit) else {
            throw DecodingFailure("Expected less than \(byteLimit) bytes of events, but got \(count)")
        }
        guard let bytes = decompressor.decompress(payload[reader.position...], count: Int(count)) else {
            throw DecodingFailure("The events cannot be decompressed to \(count) bytes")
        }
        return Content(header: header, reader: ByteReader(bytes), bytes: bytes)
    }

    /// The group time of a payload; nil for the empty one a new leader writes, and for a marker.
    package static func time(of payload: [UInt8]) throws -> GroupTime? {
        guard !payload.isEmpty, !MarkerEntry.isMarker(payload) else { return nil }
        return try header(of: payload).time
    }

    package static func header(of payload: [UInt8]) throws -> Header {
        var reader = ByteReader(payload)
        return try readHeader(&reader)
    }

    private static func readHeader(_ reader: inout ByteReader) throws -> Header {
        let found = try reader.byte()
        guard found == version || found == compressedVersion else {
            throw DecodingFailure(
                "A newer version wrote this log: a batch has version \(found), not \(version) or \(compressedVersion)"
            )
        }
        let time = try reader.groupTime()
        let keyCounter = try reader.int64()
        let chain = try reader.unsigned()
        guard chain <= UInt64(UInt32.max) else {
            throw DecodingFailure("Expected a chain of 32 bits, but got \(chain)")
        }
        return Header(time: time, keyCounter: keyCounter, chain: UInt32(chain))
    }
}

/// The payload of an entry that changes no rows, but takes part in comparing states (`StateVote`).
///
/// Stored form: 255, version, kind, one number.
package enum MarkerEntry: Hashable, Sendable {
    /// Each member reports its digest right after this entry, in the given digest version.
    case check(digestVersion: UInt8)
    /// The entry at this index counts as empty, because a majority could not apply it. A member that has applied it has
    /// a wrong state.
    case void(LogIndex)
    /// An operator has decided that this member's state is right.
    case choose(NodeID)

    private static let mark: UInt8 = 255
    private static let version: UInt8 = 1

    package static func isMarker(_ payload: [UInt8]) -> Bool { payload.first == mark }

    package func encoded() -> [UInt8] {
        var writer = ByteWriter(reserving: 12)
        writer.write(MarkerEntry.mark)
        writer.write(MarkerEntry.version)
        switch self {
        case .check(let version):
            writer.write(UInt8(0))
            writer.write(UInt64(version))
        case .void(let index):
            writer.write(UInt8(1))
            writer.write(index)
        case .choose(let node):
            writer.write(UInt8(2))
            writer.write(node.rawValue)
        }
        return writer.bytes
    }

    /// - Throws: `DecodingFailure`.
    package init(decoding payload: [UInt8]) throws {
        var reader = ByteReader(payload)
        guard try reader.byte() == MarkerEntry.mark else { throw DecodingFailure("Expected a marker, but got a batch") }
        let found = try reader.byte()
        guard found == MarkerEntry.version else {
            throw DecodingFailure("The marker has format \(found), but this release reads \(MarkerEntry.version)")
        }
        let kind = try reader.byte()
        let number = try reader.unsigned()
        switch kind {
        case 0:
            guard let version = UInt8(exactly: number) else {
                throw DecodingFailure("Expected a version of the digest up to 255, but got \(number)")
            }
            self = .check(digestVersion: version)
        case 1: self = .void(LogIndex(number))
        case 2: self = .choose(NodeID(number))
        default: throw DecodingFailure("Unknown kind of marker: \(kind)")
        }
        guard reader.isAtEnd else { throw DecodingFailure("There are extra bytes after the marker") }
    }
}
