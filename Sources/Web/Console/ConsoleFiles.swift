/// Files of the console that a C target has embedded. Their paths are relative to the site, such as
/// `assets/pages/alarms.mjs`.
package struct ConsoleFiles: Sendable {
    private let table: @Sendable () -> UnsafePointer<UnsafeRawPointer?>

    /// - Parameter table: returns the path and the text of each file in turn, as C strings; then NULL.
    package init(_ table: @escaping @Sendable () -> UnsafePointer<UnsafeRawPointer?>) { self.table = table }

    var texts: [(path: String, text: String)] {
        func string(_ bytes: UnsafeRawPointer) -> String { String(cString: bytes.assumingMemoryBound(to: CChar.self)) }
        var (row, texts) = (self.table(), [(path: String, text: String)]())
        while let path = row[0], let text = row[1] {
            texts.append((string(path), string(text)))
            row += 2
        }
        return texts
    }
}
