import CSQLite
import Synchronization

/// A VFS shim ("The OS backend (VFS) to SQLite") that writes a checksum with every page and verifies it on every read
/// (`docs/internals/storage.md`). A damaged page fails with `SQLITE_IOERR_DATA` before SQLite sees it.
///
/// It stays registered under its own name while a connection uses it. Attached databases are covered too, because
/// SQLite opens them through the connection's VFS.
///
/// `@unchecked Sendable`: the VFS struct is written only in `init`.
final class CheckedInterface: @unchecked Sendable {
    let name: UnsafeMutablePointer<CChar>
    private let interface: UnsafeMutablePointer<sqlite3_vfs>

    private struct Weak {
        weak var interface: CheckedInterface?
    }

    private static let known = Mutex<[String: Weak]>([:])
    /// The shim over the default VFS is never unregistered.
    private static let system = Mutex<CheckedInterface?>(nil)

    /// The shim over the VFS of this name; nil means the default VFS.
    static func over(_ name: String?) throws -> CheckedInterface {
        guard let name else {
            return try self.system.withLock { system in
                if let system { return system }
                let made = try CheckedInterface(over: nil)
                system = made
                return made
            }
        }
        return try self.known.withLock { known in
            if let interface = known[name]?.interface { return interface }
            let made = try CheckedInterface(over: name)
            known = known.filter { $0.value.interface != nil }
            known[name] = Weak(interface: made)
            return made
        }
    }

    private init(over name: String?) throws {
        guard let base = sqlite3_vfs_find(name) else {
            throw SQLiteError(
                extendedCode: SQLITE_ERROR,
                message: "no such vfs",
                operation: "opening a database on '\(name ?? "")'"
            )
        }
        let characters = "checked-\(String(cString: base.pointee.zName))".utf8CString
        self.name = UnsafeMutablePointer<CChar>.allocate(capacity: characters.count)
        for (position, character) in characters.enumerated() { (self.name + position).initialize(to: character) }
        self.interface = UnsafeMutablePointer<sqlite3_vfs>.allocate(capacity: 1)
        self.interface.initialize(to: Self.make(over: base, name: self.name))
        sqlite3_vfs_register(self.interface, 0)
    }

    deinit {
        sqlite3_vfs_unregister(self.interface)
        self.interface.deallocate()
        self.name.deallocate()
    }

    private static func make(over base: UnsafeMutablePointer<sqlite3_vfs>, name: UnsafePointer<CChar>) -> sqlite3_vfs {
        var interface = sqlite3_vfs()
        interface.iVersion = 2
        // The underlying VFS's part of each file struct follows ours.
        interface.szOsFile = Int32(CheckedFile.headBytes) + base.pointee.szOsFile
        interface.mxPathname = base.pointee.mxPathname
        interface.zName = name
        interface.pAppData = UnsafeMutableRawPointer(base)
        interface.xOpen = { interface, path, file, flags, outFlags in
            guard let base = CheckedInterface.base(interface), let file else { return SQLITE_CANTOPEN }
            return CheckedFile.open(base, path, file, flags, outFlags)
        }
        interface.xDelete = { interface, path, syncFolder in
            guard let base = CheckedInterface.base(interface) else { return SQLITE_IOERR }
            return base.pointee.xDelete?(base, path, syncFolder) ?? SQLITE_IOERR
        }
        interface.xAccess = { interface, path, flags, result in
            guard let base = CheckedInterface.base(interface) else { return SQLITE_IOERR }
            return base.pointee.xAccess?(base, path, flags, result) ?? SQLITE_IOERR
        }
        interface.xFullPathname = { interface, path, capacity, output in
            guard let base = CheckedInterface.base(interface) else { return SQLITE_CANTOPEN }
            return base.pointee.xFullPathname?(base, path, capacity, output) ?? SQLITE_CANTOPEN
        }
        interface.xRandomness = { interface, count, output in
            guard let base = CheckedInterface.base(interface) else { return 0 }
            return base.pointee.xRandomness?(base, count, output) ?? 0
        }
        interface.xSleep = { interface, microseconds in
            guard let base = CheckedInterface.base(interface) else { return 0 }
            return base.pointee.xSleep?(base, microseconds) ?? 0
        }
        interface.xCurrentTimeInt64 = { interface, output in
            guard let base = CheckedInterface.base(interface) else { return SQLITE_ERROR }
            return base.pointee.xCurrentTimeInt64?(base, output) ?? SQLITE_ERROR
        }
        interface.xGetLastError = { interface, capacity, output in
            guard let base = CheckedInterface.base(interface) else { return 0 }
            return base.pointee.xGetLastError?(base, capacity, output) ?? 0
        }
        return interface
    }

    private static func base(_ interface: UnsafeMutablePointer<sqlite3_vfs>?) -> UnsafeMutablePointer<sqlite3_vfs>? {
        interface?.pointee.pAppData?.assumingMemoryBound(to: sqlite3_vfs.self)
    }
}
