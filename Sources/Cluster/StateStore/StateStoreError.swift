/// Why a state database was not opened, or what is wrong with what it holds. Failures of SQLite itself are thrown as
/// `SQLiteError`, untouched.
package struct StateStoreError: Error, Hashable, Sendable, CustomStringConvertible {
    package enum Code: Hashable, Sendable {
        /// Written by a newer version than this one.
        case newerSchema
        /// Written by a version that this one can no longer read.
        case olderSchema
        /// A database, but not one of ours.
        case foreignDatabase
        /// A stored value that no version writes.
        case invalidRow
        /// A state that must be there is not.
        case missing
        /// The rows do not match the stored digest.
        case otherRows
        /// A snapshot that does not match its manifest, or is not the requested one.
        case invalidSnapshot
        /// A value exceeds a size limit.
        case tooLarge
        /// A row that conflicts with existing rows.
        case misfit
        /// No more changes fit into memory until some are saved.
        case full
        /// Entries that would leave a gap in the event stream.
        case gap
        /// A database in memory has no second connection.
        case noFile
    }

    package let code: Code
    /// What is wrong, with the path or the column.
    package let description: String

    package init(_ code: Code, _ description: String) {
        self.code = code
        self.description = description
    }
}
