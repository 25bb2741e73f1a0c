import JSON
import JobKit

/// Makes flat rows of nested values, for a schema with paths or `split`. They have only the schema's fields.
final class Selection {
    private struct Column {
        let field: Field
        /// The first that leads to a value counts.
        let paths: [FieldPath]
        /// Where a rejects file has it.
        let own: FieldPath
    }

    let split: FieldPath?
    /// The paths that leave the row's element, each with the number of levels that it climbs from there.
    private(set) var outerPaths: [(path: FieldPath, distance: Int)] = []
    /// Below the row's element, and below any element around it.
    let wanted = (inner: WantedParts(), outer: WantedParts())
    /// The fields whose paths have led nowhere so far.
    private(set) var unseen: Set<Int>
    private let columns: [Column]
    private let isXML: Bool
    private var hasRows = false
    private var hasItems = false

    /// Nil for a schema that leaves rows as they are.
    init?(_ schema: RowSchema, isXML: Bool) {
        guard schema.hasPaths else { return nil }
        self.isXML = isXML
        split = schema.split
        unseen = Set(schema.fields.indices)
        columns = schema.fields.map { field in
            let own = FieldPath(ofField: field.name, isXML: isXML)
            return Column(field: field, paths: field.paths.isEmpty ? [own] : field.paths, own: own)
        }
        var levels = [wanted.inner]
        for step in split?.steps ?? [] { levels.append(levels[levels.count - 1].add(step)) }
        for path in columns.flatMap(\.paths) {
            let level = levels.count - 1 - path.ups
            (level >= 0 ? levels[level] : wanted.outer).add(path, isRead: !path.isCount)
            if level < 0 { outerPaths.append((path, -level)) }
        }
    }

    /// - Parameters:
    ///   - enclosing: the outermost first.
    ///   - wasRejected: whether it comes from a rejects file, and so is flat already.
    func rows(of value: JSONValue, within enclosing: [JSONValue], wasRejected: Bool) -> [JSONValue] {
        hasRows = true
        hasItems = hasItems || wasRejected
        guard let split, !wasRejected else { return [row(at: enclosing + [value], wasRejected: wasRejected)] }
        var chains = [enclosing + [value]]
        var first = chains[0]
        for step in split.steps {
            chains = chains.flatMap { chain in step.values(in: chain[chain.count - 1]).map { chain + [$0] } }
            first = chains.first ?? first + [.null]
        }
        hasItems = hasItems || !chains.isEmpty
        // What has no items, like a bank fee among batch bookings, must not vanish.
        return (chains.isEmpty ? [first] : chains).map { row(at: $0, wasRejected: false) }
    }

    /// - Parameter chain: the row's value, after those around it.
    private func row(at chain: [JSONValue], wasRejected: Bool) -> JSONValue {
        var row = JSONObject()
        for index in columns.indices {
            let column = columns[index]
            let keepsList = !isXML && column.field.type != .list
            var values: [JSONValue] = []
            for path in wasRejected ? [column.own] : column.paths where path.ups < chain.count {
                let found = path.values(from: chain[chain.count - 1 - path.ups], keepsList: keepsList && !path.isCount)
                if !unseen.isEmpty, !found.isEmpty || path.isCount && column.field.isRequired { unseen.remove(index) }
                values = path.isCount ? [.count(found.count)] : isXML ? found.map(Self.content) : found
                if values.contains(where: { !$0.isNull && $0 != .string("") }) { break }
            }
            let isList = values.count > 1 || column.field.type == .list && values != [.null]
            row.set(column.field.name, isList ? .array(values) : values.first ?? .null)
        }
        return .object(row)
    }

    /// The text of an element without children, or else the group.
    private static func content(of element: JSONValue) -> JSONValue {
        guard let object = element.objectValue else { return element }
        let hasChildren = object.members.contains { !$0.key.hasPrefix("@") && $0.key != "_text" }
        return hasChildren ? group(element) : object["_text"] ?? .null
    }

    /// As it is in rows that are read without paths.
    private static func group(_ value: JSONValue) -> JSONValue {
        if let items = value.arrayValue { return .array(items.map(group)) }
        guard let object = value.objectValue else { return value }
        var plain = JSONObject()
        for member in object.members {
            let name = String(member.key.trimmingPrefix("@"))
            plain.set(object[name] == nil ? name : member.key, group(member.value))
        }
        return .object(plain)
    }

    // MARK: Paths that lead nowhere

    /// - Parameters:
    ///   - member: of an enclosing value, read only after rows within that value.
    ///   - distances: how many levels those rows were below it.
    func checkIsNotLate(_ member: JSONObject.Member, distances: Set<Int>, advice: String) throws {
        var parent = JSONObject()
        parent.set(member.key, member.value)
        for (path, distance) in outerPaths where distances.contains(distance) {
            guard !path.steps.isEmpty, !path.values(from: .object(parent)).isEmpty else { continue }
            throw JobFailure.badContent("\(quoted(path.source)) comes after rows that need it. \(advice)")
        }
    }

    var closingWarning: String? {
        split.flatMap { hasRows && !hasItems ? "No row has \(quoted($0.source)), at which it would be split." : nil }
    }
}

/// Applies a selection to rows that hold JSON.
final class SelectedRows: RowReader {
    private let reader: any RowReader
    private let selection: Selection
    private let envelope: JSONEnvelope?
    private var waiting: ArraySlice<JSONValue> = []

    init(_ reader: any RowReader, _ selection: Selection, within envelope: JSONEnvelope?) {
        self.reader = reader
        self.selection = selection
        self.envelope = envelope
    }

    func read(into row: Row) throws -> Bool {
        if waiting.isEmpty {
            guard try reader.read(into: row) else { return false }
            let enclosing = envelope?.enclosing ?? []
            waiting = selection.rows(of: row.json, within: enclosing, wasRejected: row.wasRejected)[...]
        }
        row.set(waiting.removeFirst())
        return true
    }
}
