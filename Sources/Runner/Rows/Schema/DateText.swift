import FEEL

/// Reads a date as a schema without a `format` does, for a target that has types of its own.
package enum DateText {
    /// - Returns: the date in ISO 8601, with its time of day if it has one.
    package static func iso(_ text: String) throws(RowFault) -> String {
        var text = text
        let result = text.withUTF8 { bytes in Result { () throws(Field.Problem) in try Moment(bytes.trimmed) } }
        switch result {
        case .success(let moment):
            guard let date = moment.date else { throw RowFault("It has no day") }
            return date.description + (moment.time.map { "T" + $0.description } ?? "")
        case .failure(.ambiguous(let advice)), .failure(.advice(let advice)): throw RowFault(advice)
        case .failure: throw RowFault("Write it like 2027-01-31")
        }
    }
}
