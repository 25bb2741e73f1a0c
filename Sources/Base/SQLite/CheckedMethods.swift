import CSQLite

/// The I/O methods of `CheckedFile`. C functions cannot capture context, so their state is in the file struct.
enum CheckedMethods {
    /// Written once and only read from then on.
    nonisolated(unsafe) static let table: UnsafeMutablePointer<sqlite3_io_methods> = {
        let methods = UnsafeMutablePointer<sqlite3_io_methods>.allocate(capacity: 1)
        methods.initialize(to: sqlite3_io_methods())
        methods.pointee.iVersion = 2
        Self.fillFileMethods(&methods.pointee)
        Self.fillLockMethods(&methods.pointee)
        return methods
    }()

    @inline(__always)
    private static func of(_ file: UnsafeMutablePointer<sqlite3_file>?) -> CheckedFile.Guard? {
        guard let file else { return nil }
        return file.withMemoryRebound(to: csqlite_object_file.self, capacity: 1) {
            guard let object = $0.pointee.object else { return nil }
            return Unmanaged<CheckedFile.Guard>.fromOpaque(object).takeUnretainedValue()
        }
    }

    private static func fillFileMethods(_ methods: inout sqlite3_io_methods) {
        methods.xClose = { file in file.map { CheckedFile.close($0) } ?? SQLITE_OK }
        methods.xRead = { file, output, count, offset in
            guard let file = CheckedMethods.of(file), let output else { return SQLITE_IOERR }
            return file.read(output, Int(count), at: offset)
        }
        methods.xWrite = { file, input, count, offset in
            guard let file = CheckedMethods.of(file), let input else { return SQLITE_IOERR }
            return file.write(input, Int(count), at: offset)
        }
        methods.xTruncate = { file, size in
            guard let base = CheckedMethods.of(file)?.base else { return SQLITE_IOERR }
            return base.pointee.pMethods.pointee.xTruncate?(base, size) ?? SQLITE_IOERR
        }
        methods.xSync = { file, flags in CheckedMethods.of(file)?.sync(flags) ?? SQLITE_IOERR }
        methods.xFileSize = { file, size in
            guard let base = CheckedMethods.of(file)?.base else { return SQLITE_IOERR }
            return base.pointee.pMethods.pointee.xFileSize?(base, size) ?? SQLITE_IOERR
        }
        methods.xFileControl = { file, operation, argument in
            guard operation != SQLITE_FCNTL_MMAP_SIZE, let base = CheckedMethods.of(file)?.base else {
                return SQLITE_NOTFOUND
            }
            return base.pointee.pMethods.pointee.xFileControl?(base, operation, argument) ?? SQLITE_NOTFOUND
        }
        methods.xSectorSize = { file in
            guard let base = CheckedMethods.of(file)?.base else { return 4096 }
            return base.pointee.pMethods.pointee.xSectorSize?(base) ?? 4096
        }
        methods.xDeviceCharacteristics = { file in
            guard let base = CheckedMethods.of(file)?.base else { return 0 }
            return CheckedFile.characteristics(base.pointee.pMethods.pointee.xDeviceCharacteristics?(base) ?? 0)
        }
    }

    private static func fillLockMethods(_ methods: inout sqlite3_io_methods) {
        methods.xLock = { file, level in
            guard let base = CheckedMethods.of(file)?.base else { return SQLITE_IOERR }
            return base.pointee.pMethods.pointee.xLock?(base, level) ?? SQLITE_IOERR
        }
        methods.xUnlock = { file, level in
            guard let base = CheckedMethods.of(file)?.base else { return SQLITE_IOERR }
            return base.pointee.pMethods.pointee.xUnlock?(base, level) ?? SQLITE_IOERR
        }
        methods.xCheckReservedLock = { file, result in
            guard let base = CheckedMethods.of(file)?.base else { return SQLITE_IOERR }
            return base.pointee.pMethods.pointee.xCheckReservedLock?(base, result) ?? SQLITE_IOERR
        }
        methods.xShmMap = { file, region, bytes, extends, output in
            guard let file = CheckedMethods.of(file) else { return SQLITE_IOERR }
            let map = file.base.pointee.pMethods.pointee.xShmMap
            let code = map?(file.base, region, bytes, extends, output) ?? SQLITE_IOERR
            if code == SQLITE_OK, region == 0 { file.checkpoints.mapped(UnsafeRawPointer(output?.pointee)) }
            return code
        }
        methods.xShmLock = { file, offset, count, flags in
            guard let file = CheckedMethods.of(file), let lock = file.base.pointee.pMethods.pointee.xShmLock else {
                return SQLITE_IOERR
            }
            let code = lock(file.base, offset, count, flags)
            guard code == SQLITE_OK, !file.checkpoints.admits(lock: offset, flags: flags) else { return code }
            _ = lock(file.base, offset, count, SQLITE_SHM_UNLOCK | SQLITE_SHM_EXCLUSIVE)
            return SQLITE_BUSY
        }
        methods.xShmBarrier = { file in
            guard let base = CheckedMethods.of(file)?.base else { return }
            base.pointee.pMethods.pointee.xShmBarrier?(base)
        }
        methods.xShmUnmap = { file, deletes in
            guard let file = CheckedMethods.of(file) else { return SQLITE_OK }
            file.checkpoints.mapped(nil)
            let base = file.base
            return base.pointee.pMethods.pointee.xShmUnmap?(base, deletes) ?? SQLITE_OK
        }
    }
}
