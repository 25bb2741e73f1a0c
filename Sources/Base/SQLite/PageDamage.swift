import Glibc
import Synchronization

/// A page that is not what was written.
package struct PageDamage: Error, Hashable, Sendable, CustomStringConvertible {
    package enum Place: Hashable, Sendable {
        /// A page of the database file, from 1 on.
        case page(UInt64)
        /// A frame of the write-ahead file, from 1 on.
        case frame(UInt64)
        /// The head of the write-ahead file.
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

/// What the file system interface has found while a call of SQLite's ran, for the error that is made of it: SQLite
/// itself only says that a page's sum is wrong.
enum DamageNotes {
    /// By thread: the call returns on the one that it was made on.
    private static let notes = Mutex<[UInt: PageDamage]>([:])

    private static var thread: UInt { UInt(pthread_self()) }

    static func note(_ damage: PageDamage) { self.notes.withLock { $0[self.thread] = damage } }

    /// What this thread has met, if a call failed with this code for it; the note is gone then.
    static func take(_ code: Int32) -> PageDamage? {
        guard code == CheckedFile.damagedCode else { return nil }
        return self.notes.withLock { $0.removeValue(forKey: self.thread) }
    }
}
