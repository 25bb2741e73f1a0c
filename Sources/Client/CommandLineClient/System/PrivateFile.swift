package import JSON
import ProcessKit
import System

/// A file that only its user can read.
package enum PrivateFile {
    /// Replaces the file atomically, with one that was never readable by others.
    package static func replace(_ path: String, with document: JSONValue) throws {
        if let slash = path.lastIndex(of: "/") { try Files.makeFolder(String(path[...slash])) }
        do {
            try FileReplacement.replace(path, with: document.serializedPretty() + [10], mode: 0o600)
        } catch {
            throw ClientFailure.usage("cannot write \(path): \(error.reason)")
        }
    }
}
