import CSQLite

/// A file opened through `CheckedInterface`. Its memory holds our struct, followed by the underlying VFS's.
///
/// Database pages store their checksum in SQLite's reserved bytes. WAL frames already have one, which SQLite verifies
/// only during recovery. These are chained, so a frame can be verified given the header of the previous frame. That
/// requires that no page is written twice in one transaction (`cache_spill=OFF`); otherwise SQLite would defer the
/// checksums until the commit.
///
/// Uses version 2 of the I/O methods, which has no memory mapping: mapped pages would bypass the checks.
enum CheckedFile {
    /// The size of our struct.
    static let headBytes = (MemoryLayout<csqlite_object_file>.size + 15) / 16 * 16

    /// `SQLITE_IOERR_DATA`, a macro with arithmetic, which Swift does not import.
    static let damagedCode: Int32 = 10 | 32 << 8
    /// `SQLITE_IOCAP_SUBPAGE_READ`, which would allow SQLite to read parts of pages. It is cleared.
    private static let readsPartsFlag: Int32 = 0x0000_8000

    /// The checksum state of one open file. It belongs to one connection and is used by one thread at a time.
    final class Guard {
        let base: UnsafeMutablePointer<sqlite3_file>
        let path: String
        let isWriteAhead: Bool
        /// 0 until it is known.
        var pageBytes = 0
        /// Whether the WAL's checksums are big-endian.
        var isBigEndian = false
        let areSumsChecked: Bool
        /// Bytes written since the last sync.
        var unsyncedBytes = 0
        var checkpoints = CheckpointGuard()
        private var scratch: UnsafeMutableRawPointer?
        private var scratchBytes = 0

        init(base: UnsafeMutablePointer<sqlite3_file>, path: String, isWriteAhead: Bool, areSumsChecked: Bool) {
            self.areSumsChecked = areSumsChecked
            self.base = base
            self.path = path
            self.isWriteAhead = isWriteAhead
        }

        deinit { self.scratch?.deallocate() }

        /// A scratch buffer for a page, or for a frame with its header.
        func memory(_ count: Int) -> UnsafeMutableRawPointer {
            if let scratch, self.scratchBytes >= count { return scratch }
            self.scratch?.deallocate()
            let made = UnsafeMutableRawPointer.allocate(byteCount: count, alignment: 16)
            self.scratch = made
            self.scratchBytes = count
            return made
        }

        @inline(__always)
        func readBase(_ output: UnsafeMutableRawPointer, _ count: Int, at offset: Int64) -> Int32 {
            self.base.pointee.pMethods.pointee.xRead?(self.base, output, Int32(count), offset) ?? SQLITE_IOERR
        }

        func report(_ place: PageDamage.Place) -> Int32 {
            DamageNotes.note(PageDamage(path: self.path, place: place))
            return CheckedFile.damagedCode
        }
    }

    static func open(
        _ base: UnsafeMutablePointer<sqlite3_vfs>,
        _ path: UnsafePointer<CChar>?,
        _ file: UnsafeMutablePointer<sqlite3_file>,
        _ flags: Int32,
        _ outFlags: UnsafeMutablePointer<Int32>?
    ) -> Int32 {
        // Other files (journals, temporary files) go directly to the underlying VFS.
        guard flags & (SQLITE_OPEN_MAIN_DB | SQLITE_OPEN_WAL) != 0, let path else {
            return base.pointee.xOpen?(base, path, file, flags, outFlags) ?? SQLITE_CANTOPEN
        }
        file.pointee.pMethods = nil
        let below = self.base(of: file)
        below.pointee.pMethods = nil
        let code = base.pointee.xOpen?(base, path, below, flags, outFlags) ?? SQLITE_CANTOPEN
        guard code == SQLITE_OK else {
            if let methods = below.pointee.pMethods { _ = methods.pointee.xClose?(below) }
            return code
        }
        let isWriteAhead = flags & SQLITE_OPEN_WAL != 0
        let made = Guard(
            base: below,
            path: String(cString: path),
            isWriteAhead: isWriteAhead,
            areSumsChecked: PageChecks.areOn(base)
        )
        file.withMemoryRebound(to: csqlite_object_file.self, capacity: 1) {
            $0.pointee.object = Unmanaged.passRetained(made).toOpaque()
        }
        file.pointee.pMethods = UnsafePointer(CheckedMethods.table)
        return SQLITE_OK
    }

    @inline(__always)
    static func base(of file: UnsafeMutablePointer<sqlite3_file>) -> UnsafeMutablePointer<sqlite3_file> {
        (UnsafeMutableRawPointer(file) + self.headBytes).assumingMemoryBound(to: sqlite3_file.self)
    }

    static func close(_ file: UnsafeMutablePointer<sqlite3_file>) -> Int32 {
        let below = self.base(of: file)
        let code = below.pointee.pMethods?.pointee.xClose?(below) ?? SQLITE_OK
        file.withMemoryRebound(to: csqlite_object_file.self, capacity: 1) {
            guard let object = $0.pointee.object else { return }
            $0.pointee.object = nil
            Unmanaged<Guard>.fromOpaque(object).release()
        }
        return code
    }

    static func characteristics(_ flags: Int32) -> Int32 { flags & ~self.readsPartsFlag }
}

// MARK: Pages

extension CheckedFile.Guard {
    func read(_ output: UnsafeMutableRawPointer, _ count: Int, at offset: Int64) -> Int32 {
        if self.isWriteAhead { return self.readFrame(output, count, at: offset) }
        // SQLite reads the file header and the change counter before the page size is known. It reads them again with
        // the page.
        if offset == 0 && count == 100 || offset == 24 && count == 16 {
            let code = self.readBase(output, count, at: offset)
            if code == SQLITE_OK, offset == 0 { self.notePageBytes(output) }
            return code
        }
        if PageChecksum.isPageSize(count), offset % Int64(count) == 0, self.pageBytes == 0 || count == self.pageBytes {
            let code = self.readBase(output, count, at: offset)
            guard code == SQLITE_OK else { return self.missing(code, count, at: offset) }
            self.pageBytes = count
            return self.check(output, count, at: offset)
        }
        return self.readPart(output, count, at: offset)
    }

    /// SQLite treats a page beyond the end of the file as zeros, which would hide a truncated file. Only an empty file
    /// may lack pages.
    private func missing(_ code: Int32, _ count: Int, at offset: Int64) -> Int32 {
        guard code == Self.shortReadCode else { return code }
        var size: sqlite3_int64 = 0
        let sizeCode = self.base.pointee.pMethods.pointee.xFileSize?(self.base, &size) ?? SQLITE_IOERR
        guard sizeCode == SQLITE_OK, size > 0 else { return code }
        return self.report(.page(UInt64(offset / Int64(count)) + 1))
    }

    /// `SQLITE_IOERR_SHORT_READ`.
    private static let shortReadCode: Int32 = 10 | 2 << 8

    private func notePageBytes(_ head: UnsafeMutableRawPointer) {
        let stored = Int(UInt16(bigEndian: head.load(fromByteOffset: 16, as: UInt16.self)))
        let count = stored == 1 ? 65_536 : stored
        if PageChecksum.isPageSize(count) { self.pageBytes = count }
    }

    private func check(_ page: UnsafeMutableRawPointer, _ count: Int, at offset: Int64) -> Int32 {
        // Byte 20 of the file header is the number of reserved bytes per page.
        if offset == 0, page.load(fromByteOffset: 20, as: UInt8.self) != PageChecksum.byteCount { return SQLITE_NOTADB }
        let number = UInt64(offset / Int64(count)) + 1
        guard self.areSumsChecked else { return SQLITE_OK }
        if PageChecksum.isSound(page, count: count, number: number) { return SQLITE_OK }
        return self.report(.page(number))
    }

    /// Reads part of a page by reading and verifying the whole page.
    private func readPart(_ output: UnsafeMutableRawPointer, _ count: Int, at offset: Int64) -> Int32 {
        let pageBytes = Int64(self.pageBytes)
        guard pageBytes > 0, offset / pageBytes == (offset + Int64(count) - 1) / pageBytes else {
            return self.readBase(output, count, at: offset)
        }
        let start = offset / pageBytes * pageBytes
        let page = self.memory(self.pageBytes)
        let code = self.readBase(page, self.pageBytes, at: start)
        guard code == SQLITE_OK else { return code }
        let checked = self.check(page, self.pageBytes, at: start)
        guard checked == SQLITE_OK else { return checked }
        output.copyMemory(from: page + Int(offset - start), byteCount: count)
        return SQLITE_OK
    }

    /// Syncing many megabytes at once can delay other syncs by 100 ms, including the log's, on which every command
    /// waits.
    private static let mostUnsyncedBytes = 4 << 20

    func write(_ input: UnsafeRawPointer, _ count: Int, at offset: Int64) -> Int32 {
        let code = self.writeBase(input, count, at: offset)
        guard code == SQLITE_OK else { return code }
        self.unsyncedBytes += count
        return self.unsyncedBytes < Self.mostUnsyncedBytes ? code : self.sync(SQLITE_SYNC_NORMAL)
    }

    func sync(_ flags: Int32) -> Int32 {
        self.unsyncedBytes = 0
        return self.base.pointee.pMethods.pointee.xSync?(self.base, flags) ?? SQLITE_IOERR
    }

    private func writeBase(_ input: UnsafeRawPointer, _ count: Int, at offset: Int64) -> Int32 {
        let write = self.base.pointee.pMethods.pointee.xWrite
        guard !self.isWriteAhead, PageChecksum.isPageSize(count), offset % Int64(count) == 0 else {
            return write?(self.base, input, Int32(count), offset) ?? SQLITE_IOERR
        }
        // SQLite's buffer must not be modified.
        let page = self.memory(count)
        page.copyMemory(from: input, byteCount: count)
        UnusedSpace.clear(in: page, count: count, isFirst: offset == 0) {
            var size: sqlite3_int64 = 0
            return self.base.pointee.pMethods.pointee.xFileSize?(self.base, &size) == SQLITE_OK
                && size / Int64(count) < UnusedSpace.pageLimit
        }
        PageChecksum.store(in: page, count: count, number: UInt64(offset / Int64(count)) + 1)
        return write?(self.base, page, Int32(count), offset) ?? SQLITE_IOERR
    }
}

// MARK: Frames

extension CheckedFile.Guard {
    private static let walHeaderBytes: Int64 = 32
    private static let frameHeaderBytes: Int64 = 24

    /// Reads and verifies the page of a frame. Any other read is part of SQLite's recovery, which verifies what it
    /// reads.
    private func readFrame(_ output: UnsafeMutableRawPointer, _ count: Int, at offset: Int64) -> Int32 {
        let inFrames = offset - Self.walHeaderBytes - Self.frameHeaderBytes
        guard inFrames >= 0, count >= 512 else { return self.readBase(output, count, at: offset) }
        if self.pageBytes == 0 { self.readWriteAheadHeader() }
        let frameBytes = Int64(self.pageBytes) + Self.frameHeaderBytes
        guard self.pageBytes > 0, count <= self.pageBytes, inFrames % frameBytes == 0 else {
            return self.readBase(output, count, at: offset)
        }
        let number = inFrames / frameBytes
        let start = Self.walHeaderBytes + number * frameBytes
        let frame = self.memory(Int(frameBytes))
        // The frame's checksum continues from that of the previous frame, or of the WAL header.
        let sumsBefore = number == 0 ? 24 : start - frameBytes + 16
        var code = self.readBase(frame, 8, at: sumsBefore)
        guard code == SQLITE_OK else { return code }
        var sums = WriteAheadChecksums(
            first: WriteAheadChecksums.stored(frame, at: 0),
            second: WriteAheadChecksums.stored(frame, at: 4)
        )
        code = self.readBase(frame, Int(frameBytes), at: start)
        guard code == SQLITE_OK else { return code }
        sums.add(UnsafeRawBufferPointer(start: frame, count: 8), isBigEndian: self.isBigEndian)
        sums.add(
            UnsafeRawBufferPointer(start: frame + Int(Self.frameHeaderBytes), count: self.pageBytes),
            isBigEndian: self.isBigEndian
        )
        guard sums.first == WriteAheadChecksums.stored(frame, at: 16),
            sums.second == WriteAheadChecksums.stored(frame, at: 20)
        else { return self.report(.frame(UInt64(number) + 1)) }
        output.copyMemory(from: frame + Int(Self.frameHeaderBytes), byteCount: count)
        return SQLITE_OK
    }

    private func readWriteAheadHeader() {
        let header = self.memory(Int(Self.walHeaderBytes))
        guard self.readBase(header, Int(Self.walHeaderBytes), at: 0) == SQLITE_OK else { return }
        let magic = WriteAheadChecksums.stored(header, at: 0)
        let count = Int(WriteAheadChecksums.stored(header, at: 8))
        guard magic & ~1 == 0x377F_0682, PageChecksum.isPageSize(count) else { return }
        self.isBigEndian = magic & 1 == 1
        self.pageBytes = count
    }
}
