import Basics
import Records

/// Expressions that have failed outside of the engine, in a connector. Commands carry them as one text.
package struct ReportedFailures {
    private static let rowEnd: Unicode.Scalar = "\u{1E}"
    private static let fieldEnd: Unicode.Scalar = "\u{1F}"

    package private(set) var text: String

    package init(text: String = "") { self.text = text }

    package mutating func add(elementID: String, place: String, expression: String, reason: String) {
        var record = FailedExpressionRecord(elementID: elementID, place: place, expression: expression, reason: reason)
        record.shorten()
        for field in [record.elementID, record.place, record.expression, record.reason] {
            text.unicodeScalars += field.unicodeScalars.filter { $0 != Self.rowEnd && $0 != Self.fieldEnd }
            text.unicodeScalars.append(Self.fieldEnd)
        }
        text.unicodeScalars.append(Self.rowEnd)
    }

    /// Without an instance.
    package var records: [FailedExpressionRecord] {
        text.unicodeScalars.split(separator: Self.rowEnd).compactMap { row in
            let fields = row.split(separator: Self.fieldEnd, omittingEmptySubsequences: false).map { String($0) }
            guard fields.count > 3 else { return nil }
            return .init(elementID: fields[0], place: fields[1], expression: fields[2], reason: fields[3])
        }
    }

    /// Does nothing if the instance has ended, since some members may have moved it to their history already.
    package func store(ofInstance key: Key, in transaction: Transaction) throws {
        guard try transaction.state.processInstance(key)?.state == .active else { return }
        for var record in records {
            record.processInstanceKey = key
            record.time = transaction.now
            guard try record.isNew(in: transaction.state) else { continue }
            record.key = transaction.newKey()
            try transaction.emit(ExpressionFailed(record))
        }
    }
}
