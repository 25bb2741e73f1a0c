import Glibc
import ProcessKit
package import System

/// Keeps a server that root starts from leaving files that the data folder's owner cannot open.
package enum ServingUser {
    /// Makes a process of root one of the folder's owner, if that is another user.
    ///
    /// - Returns: whether it has.
    package static func becomeOwner(of data: String, logger: Logger) -> Bool {
        guard geteuid() == 0, let owner = owner(of: data), owner.st_uid != 0 else { return false }
        let account = getpwuid(owner.st_uid)?.pointee
        let name = account.map { String(cString: $0.pw_name) } ?? "\(owner.st_uid)"
        let group = account?.pw_gid ?? owner.st_gid
        // Root has served it before, and the owner could not.
        var hasFilesOfRoot = false
        Files.walk(data) { path, facts in
            guard facts.st_uid == 0, !path.contains("/lost+found") else { return }
            // The owner can replace a file that it can read, but some are changed in place.
            let isInPlace = ["log", "state", "history"].contains { path.hasPrefix("\(data)/\($0)/") }
            if isInPlace || facts.st_mode & S_IFMT == S_IFDIR || facts.st_mode & 0o004 == 0 { hasFilesOfRoot = true }
        }
        guard !hasFilesOfRoot, (account == nil ? setgroups(0, nil) : initgroups(name, group)) == 0,
            setgid(group) == 0, setuid(owner.st_uid) == 0
        else {
            logger.warning(
                "running as root in another user's data folder; repair it before that user starts the server",
                metadata: ["repair": "chown --recursive \(name): \(data)"]
            )
            return false
        }
        logger.notice("running as the owner of the data folder instead of root", metadata: ["user": "\(name)"])
        return true
    }

    /// The facts of a file that belongs to the user who serves the folder. A new folder belongs to whoever starts
    /// the server, unless it lies in a folder of the unit's user.
    private static func owner(of data: String) -> stat? {
        var facts = stat()
        if stat("\(data)/identity", &facts) == 0 { return facts }
        var path = data.hasPrefix("/") ? data : "./\(data)"
        while stat(path + "/.", &facts) != 0, let slash = path.lastIndex(of: "/") { path.removeSubrange(slash...) }
        return facts.st_uid == getpwnam("thalweg")?.pointee.pw_uid ? facts : nil
    }
}
