/// The file system that a path is on, as this process sees it.
package struct Mount: Equatable, Sendable {
    /// The file system's folder that is mounted.
    private let root: String
    private let point: String
    private let type: String
    package let device: String

    /// - Parameters:
    ///   - path: absolute, and without links.
    ///   - table: the content of `/proc/self/mountinfo`.
    package init?(of path: String, in table: String) {
        var found: Mount?
        for line in table.split(separator: "\n") {
            // A later mount hides the earlier ones at its place.
            guard let mount = Mount(line: line), mount.point == "/" || (path + "/").hasPrefix(mount.point + "/"),
                mount.point.count >= found?.point.count ?? 0
            else { continue }
            found = mount
        }
        guard let found else { return nil }
        self = found
    }

    private init?(line: Substring) {
        let fields = line.split(separator: " ").map(String.init)
        guard fields.count > 6, let dash = fields[6...].firstIndex(of: "-"), dash + 1 < fields.count else { return nil }
        device = fields[2]
        root = fields[3]
        point = fields[4].replacing("\\040", with: " ")
        type = fields[dash + 1]
    }

    /// With `PrivateTmp`, systemd gives a unit its own `/tmp` and `/var/tmp`, and deletes them when the unit stops.
    package var isPrivateToUnit: Bool { root.contains("/systemd-private-") }
    package var isInMemory: Bool { type == "tmpfs" || type == "ramfs" }
}
