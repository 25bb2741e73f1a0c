import Glibc
import ProcessKit

/// A tenant's part of a folder that a runner allows without naming a tenant: the subfolder `@TENANT`, as in a drop
/// folder. The rest is the default tenant's, which may have other names with an at sign. So an empty file of the same
/// name in `.thalweg-tenants` marks each such subfolder.
package enum TenantFolder {
    package static let marks = ".thalweg-tenants"

    package static func name(of tenant: String) -> String { "@" + tenant }

    /// The paths of the tenants' subfolders. Blocks.
    package static func all(in folder: String) -> [String] {
        Files.names(in: "\(folder)/\(marks)").map { "\(folder)/\($0)" }.filter(Files.exists)
    }

    static func isMarked(_ name: String, in folder: Descriptor) -> Bool {
        name.hasPrefix("@") && (faccessat(folder.number, "\(marks)/\(name)", F_OK, 0) == 0 || errno == EACCES)
    }

    /// The mark comes first, so that the folder is never open to the default tenant.
    static func make(_ name: String, in folder: Descriptor, path: String) throws {
        if !isMarked(name, in: folder) {
            mkdirat(folder.number, marks, 0o777)
            let flags = O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC
            _ = try Descriptor(openat(folder.number, "\(marks)/\(name)", flags, 0o666), "make", path)
        }
        if mkdirat(folder.number, name, 0o777) == 0 { fsync(folder.number) }
    }

    static func remedy(_ root: String, _ tenant: String) -> String {
        "Each tenant has a folder of its own: \(quoted("\(root)/\(name(of: tenant))")). Move the file there, or share "
            + "the folder with the runner's option --allow-folder '*=\(root)'"
    }

    /// Refuses a name that the tenant lacks, but that the folder had when all tenants still used it. The job would
    /// otherwise begin an empty database or log in its place.
    static func refuseLeftBehind(_ names: [String], in root: String, of tenant: String, isTarget: Bool) throws {
        var (old, mark) = (stat(), stat())
        let rest = names.joined(separator: "/")
        guard !names.isEmpty, !Files.exists("\(root)/\(name(of: tenant))/\(rest)"), lstat("\(root)/\(rest)", &old) == 0,
            old.kind != S_IFDIR || !isTarget,
            stat("\(root)/\(DiskMark.fileName)", &mark) != 0
                || (old.st_mtim.tv_sec, old.st_mtim.tv_nsec) <= (mark.st_mtim.tv_sec, mark.st_mtim.tv_nsec)
        else { return }
        throw JobFailure.notAllowed("\(quoted("\(root)/\(rest)")) is the default tenant's. \(remedy(root, tenant))")
    }
}
