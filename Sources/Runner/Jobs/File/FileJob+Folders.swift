import Glibc
import JobKit

/// `delete` with `recursive`.
extension FileJob {
    private static let folderLimits = (depth: 100, entries: 1_000_000)

    /// Refuses `recursive` where it cannot work, or would delete more than was meant.
    static func checkRecursion(_ with: JobArguments) throws {
        guard try with.flag("recursive") else { return }
        let path = try with.required("path")
        guard with["connection"] == nil, !ObjectPath.isObject(path) else {
            throw JobFailure.invalid("'with.recursive' works only in the runner's folders. Delete the files in a loop")
        }
        // This is what `work/${{ id }}` becomes if the value is empty.
        guard !path.hasSuffix("/"), !path.hasSuffix("/.") else {
            throw JobFailure.invalid("\(quoted(path)) does not end in a name. With 'recursive', name the folder last")
        }
    }

    /// Deletes what a folder contains. A link is deleted, and not followed.
    func empty(_ folder: FilePlace, depth: Int = 1) throws {
        guard let facts = folder.facts, facts.kind == S_IFDIR else { return }
        var parent = stat()
        guard folder.name != ".", fstat(folder.folder.number, &parent) == 0, parent.st_dev == facts.st_dev else {
            throw JobFailure.notAllowed(
                "\(quoted(folder.path)) is an allowed folder or a mount point. Delete a folder inside it"
            )
        }
        guard depth <= Self.folderLimits.depth else {
            throw JobFailure.tooLarge("\(quoted(folder.path)) is more than \(Self.folderLimits.depth) folders deep")
        }
        for child in try folder.children(limit: Self.folderLimits.entries) {
            try empty(child, depth: depth + 1)
            try attempt.check()
            let flags = child.facts?.kind == S_IFDIR ? AT_REMOVEDIR : 0
            guard unlinkat(child.folder.number, child.name, flags) == 0 || errno == ENOENT else {
                throw JobFailure.file("delete", child.path)
            }
        }
    }
}
