package import JSON

extension ParquetWriter {
    /// Adds a row from an object whose members are named like the fields. What is missing or does not fit is null.
    package func append(record: JSONValue) {
        var place = 0
        for field in fields { append(record.objectValue?[field.name], as: field.kind, level: 0, at: &place) }
        endRow()
    }

    /// - Parameter level: how many of the enclosing groups are present.
    private func append(_ value: JSONValue?, as kind: ParquetField.Kind, level: UInt8, at place: inout Int) {
        switch kind {
        case .group(let fields):
            let object = value?.objectValue
            for field in fields {
                append(object?[field.name], as: field.kind, level: object == nil ? level : level + 1, at: &place)
            }
            return
        case .textList: append(repeated: value?.arrayValue?.map(\.stringValue), level: level, depth: 3, at: place)
        case .textMap:
            let members = value?.objectValue?.members
            append(repeated: members?.map(\.key), level: level, depth: 2, at: place)
            place += 1
            append(repeated: members?.map(\.value.stringValue), level: level, depth: 3, at: place)
        case .text:
            guard let text = value?.stringValue else {
                columns[place].appendNull(level: level)
                break
            }
            columns[place].append(text: text, level: level + 1)
        case .boolean, .int32, .int64, .timestamp:
            guard let number = value?.int64Value ?? value?.boolValue.map({ $0 ? 1 : 0 }) else {
                columns[place].appendNull(level: level)
                break
            }
            columns[place].append(integer: number, level: level + 1)
        }
        place += 1
    }

    /// - Parameter depth: the levels that a text adds.
    private func append(repeated texts: [String?]?, level: UInt8, depth: UInt8, at place: Int) {
        guard let texts, !texts.isEmpty else {
            columns[place].repetitions.append(0)
            return columns[place].appendNull(level: texts == nil ? level : level + 1)
        }
        for (number, text) in texts.enumerated() {
            columns[place].repetitions.append(number == 0 ? 0 : 1)
            if let text {
                columns[place].append(text: text, level: level + depth)
            } else {
                columns[place].appendNull(level: level + depth - 1)
            }
        }
    }
}
