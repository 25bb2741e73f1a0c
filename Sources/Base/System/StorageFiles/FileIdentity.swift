import CFileIdentity
import Glibc

/// Which file a path or a descriptor refers to.
///
/// Asks for no timestamps, as `stat` would. Since Linux 6.13, the first write after somebody has read them gives the
/// file a new one, and its sync may then have to write the inode as well.
struct FileIdentity: Equatable {
    private let deviceMajor: UInt32
    private let deviceMinor: UInt32
    private let inode: UInt64

    /// `AT_EMPTY_PATH`: the descriptor is the file itself, not its folder.
    private static let emptyPath: Int32 = 0x1000

    init?(path: String) { self.init(AT_FDCWD, path, flags: 0) }

    init?(descriptor: Int32) { self.init(descriptor, "", flags: Self.emptyPath) }

    private init?(_ descriptor: Int32, _ path: String, flags: Int32) {
        var facts = statx()
        guard statx(descriptor, path, flags, STATX_INO, &facts) == 0 else { return nil }
        self.deviceMajor = facts.stx_dev_major
        self.deviceMinor = facts.stx_dev_minor
        self.inode = facts.stx_ino
    }
}
