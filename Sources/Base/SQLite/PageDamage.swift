import Glibc
import Synchronization

/// A page whose checksum does not match.
package struct PageDamage: Error, Hashable, Sendable, CustomStringConvertible {
    package enum Place: Hashable, Sendable {
        /// A page of the database file, from 1 on.
        case page(UInt64)
        /// A frame of the write-ahead file, from 1 on.
        case frame(UInt64)
        /// The header of the write-ahead file.
        case header
    }

    package var path: String
    package var place: Place

    package init(path: String, place: Place) {
        self.path = path
        self.place = place
    }

    package var description: String {
        switch self.place {
        case .page(let number): "page \(number) of '\(self.path)' is damaged: it is not what was written"
        case .frame(let number): "frame \(number) of '\(self.path)' is damaged: it is not what was written"
        case .header: "the head of '\(self.path)' is damaged, while pages written under it are there"
        }
    }
}

/// Passes details of damage from the VFS to the resulting error, since SQLite reports only a result code.
enum DamageNotes {
    /// Keyed by thread, because the VFS runs on the caller's thread.
    private static let notes = Mutex<[UInt: PageDamage]>([:])

    private static var thread: UInt { UInt(pthread_self()) }

    static func note(_ damage: PageDamage) { self.notes.withLock { $0[self.thread] = damage } }

    /// Returns and removes this thread's note, if the result code indicates damage.
    static func take(_ code: Int32) -> PageDamage? {
        guard code == CheckedFile.damagedCode else { return nil }
        return self.notes.withLock { $0.removeValue(forKey: self.thread) }
    }
}
