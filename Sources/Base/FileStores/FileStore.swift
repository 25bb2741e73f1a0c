/// A folder or a bucket. Paths are relative, files appear whole or not at all, and every call blocks. A file is held in
/// memory, so large content must be cut into pieces.
package protocol FileStore: Sendable {
    /// Makes the root if it is missing. Nothing else does, so that a disk that has gone is noticed.
    func prepare() throws
    /// Nil if there is no such file.
    func read(_ path: String) throws -> [UInt8]?
    /// Writes a file durably, unless it exists. Of several callers, one succeeds.
    ///
    /// - Returns: whether this call wrote it.
    func create(_ path: String, _ content: [UInt8]) throws -> Bool
    func replace(_ path: String, _ content: [UInt8]) throws
    /// Does nothing if there is no such file.
    func remove(_ path: String) throws
    /// All files below a folder ("" is the root), relative to it, in pages of no particular order. A write that was
    /// interrupted may have left `.NAME.*.tmp`.
    func list(_ folder: String, page: ([String]) throws -> Void) throws
    /// The names of a folder's direct subfolders, sorted. Some of them may be empty.
    func folders(_ folder: String) throws -> [String]
}

extension FileStore {
    /// All files below a folder, relative to it and sorted.
    package func list(_ folder: String) throws -> [String] {
        var names: [String] = []
        try list(folder) { names += $0 }
        return names.sorted()
    }
}

/// What a store is for. Each use has its own environment variables, which begin with the raw value.
package enum StoreUse: String, Sendable {
    case lake = "THALWEG_LAKE_"
    case backup = "THALWEG_BACKUP_"
    case objects = "THALWEG_OBJECTS_"
}

/// Why files cannot be used, in words for the operator.
package struct StoreFailure: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

/// The store at a path, or at `s3://BUCKET/PREFIX`. It is not touched yet.
package func fileStore(at location: String, for use: StoreUse) throws -> any FileStore {
    try fileStore(at: location, for: use, credentials: .current(for: use))
}

/// - Parameter credentials: nil for those of the variables.
package func fileStore(at location: String, for use: StoreUse, credentials: StoreCredentials?) throws -> any FileStore {
    if location.hasPrefix("s3://") { return try S3Store(location, for: use, credentials: credentials) }
    guard !location.isEmpty, !location.contains("://") else {
        throw StoreFailure("The location must be a folder or s3://BUCKET/PREFIX, not '\(location)'")
    }
    return FolderStore(root: location)
}

/// Lists a bucket once, without the patience of real work. Blocks.
///
/// - Returns: what is wrong, and whether the store has said so itself. Nil if it works, or is a folder.
package func tryBucket(at location: String, for use: StoreUse, credentials: StoreCredentials?) throws -> (
    text: String, isRefusal: Bool
)? {
    location.hasPrefix("s3://") ? try S3Store(location, for: use, credentials: credentials).trial() : nil
}

/// The names of files that form a sequence, such as `00000000000000000007.json`.
package enum NumberedName {
    package static func name(_ number: Int64, _ suffix: String = ".json") -> String {
        String(repeating: "0", count: 20 - String(number).count) + String(number) + suffix
    }

    /// Also of what an interrupted write has left.
    package static func number(_ name: String) -> Int64? {
        name.split(separator: ".").first.flatMap { $0.utf8.count == 20 ? Int64($0) : nil }.flatMap { $0 < 0 ? nil : $0 }
    }

    /// The numbers of the names that have exactly this suffix, in the order of the names.
    package static func numbers(_ names: [String], _ suffix: String = ".json") -> [Int64] {
        names.compactMap { found in number(found).flatMap { name($0, suffix) == found ? $0 : nil } }
    }
}
