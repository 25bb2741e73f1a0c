import CJobs
import Glibc
import JSON
package import JobSchema

/// What happens when a target exists.
package enum Overwrite: Sendable {
    case replace, refuse
    /// The new file gets the first free name of `orders-2.csv`, `orders-3.csv` and so on.
    case keepBoth

    package static let argument = JobArgument(
        "overwrite",
        .booleanOr(["keep-both"]),
        "Whether to replace an existing file. `keep-both` numbers the new one: `orders-2.csv`.",
        default: .bool(true)
    )

    package init(_ with: JobArguments) throws {
        let given = with["overwrite"]
        self = given == .string("keep-both") ? .keepBoth : given == .bool(false) ? .refuse : .replace
    }
}

extension FilePlace {
    private static let numberLimit = 100_000

    /// This place, and for `keepBoth` its numbered alternatives.
    package func candidates(_ overwrite: Overwrite) -> some Sequence<FilePlace> {
        var stem = name.dropFirst().lastIndex(of: ".").map { name[..<$0] } ?? name[...]
        if stem.count > 4, stem.hasSuffix(".tar") { stem = stem.dropLast(4) }
        let parent = String(decoding: path.utf8.dropLast(name.utf8.count), as: UTF8.self)
        return (1...(overwrite == .keepBoth ? Self.numberLimit : 1)).lazy.map { [stem] number in
            let numbered = "\(stem)-\(number)\(name[stem.endIndex...])"
            return number == 1 ? self : FilePlace(folder: folder, name: numbered, path: parent + numbered)
        }
    }

    /// Renames durably. A target with the same content is no obstacle: an earlier attempt may have written it.
    ///
    /// - Returns: the new place; nil if the target is on another file system.
    package func rename(to wanted: FilePlace, _ overwrite: Overwrite, _ attempt: Attempt) throws -> FilePlace? {
        let rename = overwrite == .replace ? renameat : cjobs_rename_new
        for target in wanted.candidates(overwrite) {
            try attempt.check()
            if rename(folder.number, name, target.folder.number, target.name) != 0 {
                if errno == EXDEV { return nil }
                guard errno == EEXIST else { throw JobFailure.file("write", target.path) }
                guard overwrite == .refuse || attempt.number > 1, try hasContent(of: target, attempt) else { continue }
                unlinkat(folder.number, name, 0)
            }
            for folder in folder === target.folder ? [folder] : [target.folder, folder] {
                // Some network file systems cannot sync a folder.
                guard fsync(folder.number) == 0 || errno == EINVAL else { throw JobFailure.file("write", target.path) }
            }
            return target
        }
        let reason = overwrite == .keepBoth ? "so do \(Self.numberLimit) numbered copies" : "'overwrite' is false"
        throw JobFailure("EXISTS", "\(quoted(wanted.path)) exists, and \(reason)", isFinal: true)
    }

    private func hasContent(of other: FilePlace, _ attempt: Attempt) throws -> Bool {
        guard let theirs = other.facts, let own = facts, theirs.kind == S_IFREG, theirs.st_size == own.st_size,
            (theirs.st_dev, theirs.st_ino) != (own.st_dev, own.st_ino)
        else { return false }
        return try FileSource(self).hash("sha256", attempt) == FileSource(other).hash("sha256", attempt)
    }
}

/// An extended attribute that a move puts on its file. It is how a later attempt tells a file that the job has moved
/// from a source that never existed.
extension Descriptor {
    /// Does nothing where the file system or the file's permissions do not allow it.
    package func markAsMoved(by attempt: Attempt) { cjobs_set_mark(number, Self.mark(attempt)) }

    package func wasMoved(by attempt: Attempt) -> Bool { cjobs_has_mark(number, Self.mark(attempt)) }

    private static func mark(_ attempt: Attempt) -> String { "\(attempt.idempotencyKey)/\(attempt.jobKey)" }
}
