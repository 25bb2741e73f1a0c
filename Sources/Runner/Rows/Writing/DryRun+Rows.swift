import JSON
package import JobKit

extension DryRun {
    package func add(_ row: Row, to target: String) {
        let names = row.layout.isObject ? row.layout.names : ["value"]
        add(to: target, names: names, types: row.cells.indices.map(row.type)) { row.cells.indices.map(row.json) }
    }
}

extension Row {
    fileprivate func type(at index: Int) -> DryRun.ValueType? {
        switch cells[index].kind {
        case .null: nil
        case .text: self[index].isEmpty ? .empty : .string
        case .number: .number
        case .boolean: .boolean
        case .date: .date
        case .time: .time
        case .dateTime: .datetime
        case .json: self[index].first == UInt8(ascii: "[") ? .list : .object
        case .error: .error
        case .binary: .binary
        }
    }
}
