/// The values of one column in one row group. Booleans and timestamps count as integers.
package struct ColumnValues: Sendable {
    /// Parquet's definition levels. In a column that is not nested, 0 is null and 1 a value.
    private(set) var levels: [UInt8] = []
    /// Parquet's repetition levels; only in lists and maps.
    var repetitions: [UInt8] = []
    /// The integers, or where each text ends in `content`.
    private(set) var numbers: [Int64] = []
    private(set) var content: [UInt8] = []

    package init() {}

    package var count: Int { levels.count }
    var byteCount: Int { 9 * levels.count + content.count }

    package func integer(at row: Int) -> Int64? { levels[row] == 0 ? nil : numbers[row] }
    package func bytes(at row: Int) -> ArraySlice<UInt8>? { levels[row] == 0 ? nil : content[range(at: row)] }
    package func text(at row: Int) -> String? { bytes(at: row).map { String(decoding: $0, as: UTF8.self) } }

    func range(at row: Int) -> Range<Int> { (row == 0 ? 0 : Int(numbers[row - 1]))..<Int(numbers[row]) }

    package mutating func appendNull(level: UInt8 = 0) {
        levels.append(level)
        numbers.append(Int64(content.count))
    }

    package mutating func append(integer: Int64?, level: UInt8 = 1) {
        levels.append(integer == nil ? 0 : level)
        numbers.append(integer ?? 0)
    }

    package mutating func append(bytes: UnsafeBufferPointer<UInt8>, level: UInt8 = 1) {
        content.append(contentsOf: bytes)
        levels.append(level)
        numbers.append(Int64(content.count))
    }

    package mutating func append(text: String?, level: UInt8 = 1) {
        guard var text else { return appendNull() }
        text.withUTF8 { append(bytes: $0, level: level) }
    }

    mutating func append(row: Int, of other: ColumnValues, isText: Bool) {
        guard isText, other.levels[row] != 0 else {
            return other.levels[row] == 0 ? appendNull() : append(integer: other.numbers[row])
        }
        other.content.withUnsafeBufferPointer { append(bytes: UnsafeBufferPointer(rebasing: $0[other.range(at: row)])) }
    }
}
