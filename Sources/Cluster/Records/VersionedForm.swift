// How encodings grow without breaking what earlier releases wrote (docs/internals/compatibility.md).

/// Precedes a form that has added fields, followed by its feature level. It is a zero in four bytes of LEB128, which
/// `ByteWriter` never writes, so no form without added fields begins with it.
private let levelMark: [UInt8] = [0x80, 0x80, 0x80, 0x00]
/// Comes before the number of a kind that does not fit the single byte of earlier releases.
private let wideKindMark: UInt8 = 255

extension ByteWriter {
    /// Writes a whole event, command, answer or packed column. As long as no added field in it has a value, at any
    /// depth, the bytes are those of the first feature level. Otherwise they begin with the level that they need.
    @inline(__always)
    public mutating func writeVersioned(_ body: (inout ByteWriter) -> Void) {
        let (start, outerLevel, outerNeed) = (bytes.count, level, neededLevel)
        (level, neededLevel) = (1, 1)
        body(&self)
        // The value of an added field may itself have newer ones.
        while neededLevel > level {
            beginAgain(at: start)
            body(&self)
        }
        (level, neededLevel) = (outerLevel, max(outerNeed, neededLevel))
    }

    private mutating func beginAgain(at start: Int) {
        truncate(to: start)
        level = neededLevel
        append(contentsOf: levelMark)
        write(UInt64(level))
    }

    public mutating func field<Value: FieldValue>(_ name: String, _ value: inout Value?, since: UInt32) {
        if value != nil { neededLevel = max(neededLevel, since) }
        if since <= level { value.write(to: &self) }
    }

    /// The number of a kind of command, answer or receipt.
    public mutating func write(kind: UInt16) {
        guard kind >= wideKindMark else { return write(UInt8(kind)) }
        write(wideKindMark)
        write(UInt64(kind))
    }
}

extension ByteReader {
    /// Reads what `writeVersioned` wrote.
    public mutating func readVersioned<Value>(_ body: (inout ByteReader) throws -> Value) throws -> Value {
        let outerLevel = level
        defer { level = outerLevel }
        try readLevel()
        return try body(&self)
    }

    /// Starts reading what `writeVersioned` wrote, where that is not inside another form.
    public mutating func readLevel() throws {
        level = 1
        guard next == 0x80, pass(levelMark) else { return }
        let found = try unsigned()
        guard let marked = UInt32(exactly: found), marked > 1 else {
            throw DecodingFailure("Expected a feature level above 1, but got \(found) at byte \(position)")
        }
        level = marked
    }

    public mutating func field<Value: FieldValue>(_ name: String, _ value: inout Value?, since: UInt32) throws {
        value = since <= level ? try Value?(from: &self) : nil
    }

    /// Reads what `write(kind:)` wrote.
    public mutating func kind() throws -> UInt16 {
        let first = try byte()
        guard first == wideKindMark else { return UInt16(first) }
        let found = try unsigned()
        guard let kind = UInt16(exactly: found), kind >= wideKindMark else {
            throw DecodingFailure("Expected a kind from 255 to 65535, but got \(found) at byte \(position)")
        }
        return kind
    }
}
