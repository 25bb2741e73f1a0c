import CSQLite

/// The system's SQLite, which may be older than the one that the program was built with.
package enum SQLiteVersion {
    package struct TooOld: Error, CustomStringConvertible {
        package let description: String
    }

    /// In SQLite's format: 3040001 for 3.40.1.
    package static var installed: Int32 { sqlite3_libversion_number() }

    /// Rejects an old library at the start, rather than when a search first calls a function that it lacks.
    package static func check(_ number: Int32 = SQLiteVersion.installed) throws {
        guard number < CSQLITE_OLDEST_VERSION else { return }
        throw TooOld(
            description: "SQLite \(text(number)) is too old. Install SQLite \(text(CSQLITE_OLDEST_VERSION)) or later, "
                + "as in Debian 12 and Ubuntu 24.04"
        )
    }

    private static func text(_ number: Int32) -> String {
        "\(number / 1_000_000).\(number / 1_000 % 1_000).\(number % 1_000)"
    }
}
