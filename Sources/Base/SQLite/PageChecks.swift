import CSQLite
import Synchronization

/// Whether pages are compared with their sums when they are read: always, but for tests of tests.
package enum PageChecks {
    private static let off = Mutex<Set<String>>([])

    /// From now on nobody looks at the sums of pages that are read through this interface. Frames of write-ahead files
    /// are looked at all the same.
    package static func turnOff(vfs: String) { self.off.withLock { _ = $0.insert(vfs) } }

    static func areOn(_ interface: UnsafeMutablePointer<sqlite3_vfs>) -> Bool {
        self.off.withLock { off in
            guard !off.isEmpty, let name = interface.pointee.zName else { return true }
            return !off.contains(String(cString: name))
        }
    }
}
