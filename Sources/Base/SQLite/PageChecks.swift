import CSQLite
import Synchronization

/// Whether page checksums are verified on read. They are turned off only to validate the tests.
package enum PageChecks {
    private static let off = Mutex<Set<String>>([])

    /// Stops verifying the pages read through this VFS. WAL frames are still verified.
    package static func turnOff(vfs: String) { self.off.withLock { _ = $0.insert(vfs) } }

    static func areOn(_ interface: UnsafeMutablePointer<sqlite3_vfs>) -> Bool {
        self.off.withLock { off in
            guard !off.isEmpty, let name = interface.pointee.zName else { return true }
            return !off.contains(String(cString: name))
        }
    }
}
