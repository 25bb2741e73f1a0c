package import FEEL

/// Shows expressions the columns of a database as the database itself sees them.
package protocol ColumnView {
    /// The name of the time zone in which times without an offset are meant.
    var zone: String { get }
    /// Whether a column can be read in two ways, as one in which SQLite stores dates as texts. The database takes it
    /// for either, so an expression that has an error with the first reading gets the second.
    var hasSecondReading: Bool { get }

    func value(_ stored: FEELValue, of column: String, isSecondReading: Bool) -> FEELValue
}
