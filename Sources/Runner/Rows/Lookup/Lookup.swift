import Basics
import FEEL
import JSON
package import JobKit
package import JobSchema

/// Holds records by key, outside of memory.
package protocol KeyedStore: AnyObject {
    func add(_ record: UnsafeRawBufferPointer, key: UnsafeRawBufferPointer) throws
    /// Passes the records of a key in the order in which they were added, as long as `take` returns true.
    func find(_ key: UnsafeRawBufferPointer, _ take: (UnsafeRawBufferPointer) -> Bool) throws
    /// Makes `next` begin again.
    func rewind()
    /// Passes the next record in the order of the keys. False after the last.
    func next(_ take: (_ key: UnsafeRawBufferPointer, _ record: UnsafeRawBufferPointer) -> Void) throws -> Bool
}

/// The rows of another source, by key, which `transform` joins to its own. A row is stored as the bytes of its cells,
/// so a value that is only written is never converted.
package final class Lookup {
    private enum OnMissing: String { case reject, keep, drop }
    private enum OnSeveral: String { case reject, first, last, list }

    /// Beside `from`.
    package static let arguments = [
        RowSchema.argument, RowSchema.splitArgument,
        JobArgument("key", .list(.text), "The fields by which its rows are found.").required,
        JobArgument(
            "match",
            .expression,
            "The key to look for; a list for several fields. Unless given, the row's fields with the names in `key`."
        ),
        JobArgument(
            "onMissing",
            .words(["reject", "keep", "drop"]),
            "Without a match, the row is a bad row, goes on with null, or is left out.",
            default: .string("reject")
        ),
        JobArgument(
            "onSeveral",
            .words(["reject", "first", "last", "list"]),
            "With several matches, the row is a bad row, or gets one of them. With `list` it always gets a list.",
            default: .string("reject")
        ),
    ]

    private static let listLimit = 10_000

    let name: String
    let expression: FEELExpression?
    package private(set) var readsXML = false
    /// For rows from a database.
    private(set) var view: (any ColumnView)?
    /// Of all its rows.
    package private(set) var checksum = 0
    /// Whether the current row has been looked up, and has no match.
    private(set) var isMissing = false
    /// Whether a row without a field of the key has an empty key.
    var mayLackKey = false
    private var isKeyInDoubt = false
    private let onMissing: OnMissing
    private let onSeveral: OnSeveral
    private let table: LookupTable
    private let firstMatch = ByteStore()
    private let spellings: KeySpellings
    /// For its own rows, and for those that are looked up.
    private let keys: (own: LookupKey, wanted: LookupKey)
    /// Of all its rows together.
    private var columns: [String] = []
    /// The columns that expressions read.
    private var read: [Int] = []
    private let match = Row()
    private var matches: [Row] = []
    private var isCurrent = false
    /// Whether no part of the current row's key is empty.
    private var isComplete = false
    /// Then a list of matches may be incomplete.
    private var hasPaddedKeys = false
    private var converted: FEELValue?
    private var failure: (any Error)?
    private var firstMissing: String?
    private var counts = (matched: 0, missing: 0)
    /// The lookup's keys that rows have missed only by zeros. They are other keys if the source has them too.
    private var nearMisses: [[UInt8]: (row: Int, warning: RowWarning)] = [:]
    private let joined = Row()
    private var joining: (input: Layout, cells: [Int])?

    package init(_ name: String, _ with: JobArguments, store: any KeyedStore) throws {
        let names = try with.texts("key") ?? []
        guard !names.isEmpty else { throw with.mismatch("key", expected: "a list of at least one field") }
        guard !["row", "index", RowDecision.variable].contains(name) else {
            throw JobFailure.invalid("A lookup cannot be named \(quoted(name)). Rename it")
        }
        self.name = name
        table = LookupTable(disk: store)
        spellings = KeySpellings(table)
        keys = (LookupKey(names), LookupKey(names))
        expression = try with.expression("match")
        onMissing = OnMissing(rawValue: try with.word("onMissing")) ?? .reject
        onSeveral = OnSeveral(rawValue: try with.word("onSeveral")) ?? .reject
    }

    // MARK: Loading

    /// - Parameter known: the names of the source's columns, if it is no file.
    package func load(_ flow: RowFlow, columns known: [String]?, view: (any ColumnView)?) throws {
        self.view = view
        let record = ByteStore()
        var layout: Layout?
        var cells: [Int?] = []
        var sum = CRC32C()
        func add(_ row: Row) throws {
            if row.layout !== layout {
                layout = row.layout
                columns += row.layout.names.filter { !columns.contains($0) }
                cells = columns.map { row.layout.names.firstIndex(of: $0) }
            }
            guard try keys.own.set(from: row, seenAs: view, mayLack: true) else { return }
            if onSeveral == .list, keys.own.isPadded { hasPaddedKeys = true }
            record.count = 0
            for cell in cells { record.append(cell: cell.map { (row.cells[$0].kind, row[$0]) }) }
            sum.add(UnsafeRawBufferPointer(record.all))
            try table.add(record.all, key: keys.own.bytes)
        }
        while try flow.next(add) {}
        if layout == nil {
            try flow.warnIfEmpty()
            columns = flow.columns(ofSource: known)
        }
        if !columns.isEmpty { try keys.own.check(among: columns) }
        match.layout = Layout(columns)
        checksum = Int(sum.value)
        readsXML = flow.source.isXML
    }

    /// Finds a misspelled field, which FEEL would take for null.
    func prepare(for usage: RowUsage) throws {
        let references = usage.references.filter { $0[0] == name }
        let members = references.compactMap { $0.dropFirst().first }
        if !columns.isEmpty, let unknown = members.first(where: { !columns.contains($0) }) {
            throw JobFailure.invalid(
                "The lookup \(quoted(name)) has no field \(quoted(unknown)), but \(listed(columns)). "
                    + "Correct the name, or add it to the lookup's 'schema' if its rows may lack it"
            )
        }
        let isWhole = !usage.isPartial || members.count < references.count
        read = columns.indices.filter { isWhole || members.contains(columns[$0]) }
    }

    // MARK: Looking up

    /// Forgets the last row.
    func reset() {
        isCurrent = false
        isMissing = false
        converted = nil
    }

    /// - Parameter computed: the value of `expression`.
    /// - Returns: false if the row is to be left out.
    func find(_ row: Row, seenAs view: (any ColumnView)?, computed: FEELValue?) throws(RowFault) -> Bool {
        let key = keys.wanted
        isComplete =
            if let computed { try key.set(from: computed) } else {
                try key.set(from: row, seenAs: view, mayLack: mayLackKey && onMissing != .reject)
            }
        matches.removeAll(keepingCapacity: true)
        let count = isComplete ? try fetch(key) : 0
        isCurrent = true
        isMissing = count == 0
        guard count < 2 || onSeveral != .reject else {
            throw RowFault("\(quoted(name)) has several rows for \(key.text). Remove all but one, or set 'onSeveral'")
        }
        guard matches.count <= Self.listLimit else {
            throw RowFault("\(quoted(name)) has more than \(Self.listLimit) rows for \(key.text). Use a longer key")
        }
        guard isMissing else {
            counts.matched += 1
            return true
        }
        counts.missing += 1
        guard onMissing != .reject else {
            throw RowFault("\(quoted(name)) has no row for \(key.text). Add one, or set 'onMissing'")
        }
        if firstMissing == nil { firstMissing = key.text }
        return onMissing == .keep
    }

    /// - Returns: the number of matches, as far as it matters.
    private func fetch(_ key: LookupKey) throws(RowFault) -> Int {
        let limit =
            switch onSeveral {
            case .first: 1
            case .reject: 2
            case .list: Self.listLimit + 1
            case .last: Int.max
            }
        var count = 0
        do {
            try table.find(key.bytes, isMatch: true) { record in
                if onSeveral == .reject {
                    // A row that is there twice leaves no doubt.
                    if count == 1, record.elementsEqual(firstMatch.all) { return true }
                    firstMatch.count = 0
                    firstMatch.append(record.assumingMemoryBound(to: UInt8.self))
                }
                count += 1
                match.set(record: record, width: columns.count)
                if onSeveral == .list { matches.append(match.duplicate()) }
                return count < limit
            }
        } catch {
            failure = error
            throw RowFault("\(error)")
        }
        return count
    }

    /// Warns for as long as no row has had the fields of the key.
    private func checkKey(_ attempt: Attempt) {
        guard isCurrent, expression == nil, isKeyInDoubt == keys.wanted.unseen.isEmpty else { return }
        isKeyInDoubt.toggle()
        guard isKeyInDoubt else { return attempt.forgetCount(of: .unknownName, field: name) }
        let problem = "No row has the key of the lookup \(quoted(name)), \(listed(keys.wanted.unseen))"
        let advice = "Set 'match', or add it to 'schema' if all rows may lack it"
        var warning = RowWarning(.unknownName, problem, row: nil, example: "", advice: advice)
        warning.field = name
        warning.showsRows = false
        attempt.count(warning)
    }

    /// Warns if the current row misses a match only because of how the keys are spelled.
    func checkSpelling(row: Int, _ attempt: Attempt) throws {
        if mayLackKey { checkKey(attempt) }
        guard isMissing || hasPaddedKeys && isCurrent, isComplete,
            let similar = try spellings.similar(to: keys.wanted.bytes)
        else { return }
        let isZeros = KeySpellings.differInZeros(similar, keys.wanted.bytes)
        if isZeros, !isMissing || similar.withUnsafeBufferPointer(table.isMatched) { return }
        var warning = RowWarning(
            .keySpelling,
            "Keys miss rows of \(quoted(name)) only because of blanks, case or zeros",
            row: row,
            example: "\(keys.wanted.text), but the lookup has \(KeySpellings.text(of: similar))",
            advice: "Set trim: true, give both keys the same type in 'schema', or convert the key in 'match'"
        )
        warning.field = name
        guard isZeros else { return attempt.count(warning) }
        if nearMisses[similar] == nil { nearMisses[similar] = (row, warning) }
        // A source that has lost all its zeros need not be read to its end.
        if nearMisses.count >= (counts.matched == 0 ? FEELAbsence.many : Self.listLimit) { countNearMisses(attempt) }
    }

    private func countNearMisses(_ attempt: Attempt) {
        let unmatched = nearMisses.filter { !$0.key.withUnsafeBufferPointer(table.isMatched) }
        for miss in unmatched.values.sorted(by: { $0.row < $1.row }) { attempt.count(miss.warning) }
        nearMisses = [:]
    }

    /// After the last row.
    func finish(_ attempt: Attempt) {
        countNearMisses(attempt)
        guard let firstMissing else { return }
        let fate = onMissing == .keep ? "kept" : "left out"
        attempt.note("Rows without a match in \(quoted(name)) were \(fate); the first had \(firstMissing).")
        guard onMissing == .drop, counts.matched == 0, counts.missing >= FEELAbsence.many else { return }
        let text =
            "The lookup \(quoted(name)) has no match for any of \(counts.missing) rows, so all were left out; the "
            + "first had \(firstMissing). Check its source, 'key' and 'match'."
        attempt.warn(text, as: .noMatch, field: name)
    }

    /// After a `RowFault`: throws if it was not the row's fault.
    func checkStore() throws { if let failure { throw failure } }

    /// What expressions see. Nil until the current row has been looked up.
    func value(isSecondReading: Bool) -> FEELValue? {
        guard isCurrent else { return nil }
        if let converted, !isSecondReading { return converted }
        func context(_ row: Row) -> FEELValue {
            var context = FEELContext()
            for cell in read {
                let name = columns[cell]
                let stored = row.feel(cell)
                context[name] = view?.value(stored, of: name, isSecondReading: isSecondReading) ?? stored
            }
            return .context(context)
        }
        let value: FEELValue = onSeveral == .list ? .list(matches.map(context)) : isMissing ? .null : context(match)
        if !isSecondReading { converted = value }
        return value
    }

    // MARK: Rows without `map`

    /// The columns that are added to a row. It has the key already, unless that was computed.
    private var addedCells: [Int] {
        let keyCells = expression == nil ? (try? keys.own.cells(among: columns)) ?? [] : []
        return columns.indices.filter { !keyCells.contains($0) }
    }

    /// The names of a row with its match. A name that is taken gets the lookup's as a prefix.
    func names(after given: [String]) -> [String] {
        var names = given
        for var added in onSeveral == .list ? [name] : addedCells.map({ columns[$0] }) {
            while names.contains(where: { Layout.joinedForm(of: $0) == Layout.joinedForm(of: added) }) {
                added = "\(name)_\(added)"
            }
            names.append(added)
        }
        return names
    }

    /// - Returns: a row that is valid until the next call.
    func join(to row: Row) -> Row {
        if joining?.input !== row.layout {
            joining = (row.layout, addedCells)
            joined.layout = Layout(names(after: row.layout.isObject ? row.layout.names : ["row"]))
        }
        joined.reset()
        for cell in row.cells.indices { joined.add(row.cells[cell].kind, row[cell]) }
        if onSeveral == .list {
            joined.add(JSONValue.array(matches.map(\.json)))
            return joined
        }
        for cell in joining?.cells ?? [] {
            if isMissing { joined.endCell(.null) } else { joined.add(match.cells[cell].kind, match[cell]) }
        }
        return joined
    }
}

extension ByteStore {
    /// As its kind, four bytes of length, and its content.
    func append(cell: (kind: Row.Kind, content: ByteSpan)?) {
        append((cell?.kind ?? .null).rawValue)
        withUnsafeBytes(of: UInt32(cell?.content.count ?? 0)) { length in
            length.withMemoryRebound(to: UInt8.self) { append($0) }
        }
        if let cell { append(cell.content) }
    }
}

extension Row {
    /// Reads what `ByteStore.append(cell:)` has written, and fills it up with nulls.
    func set(record: UnsafeRawBufferPointer, width: Int) {
        reset()
        var offset = 0
        while offset < record.count {
            let start = offset + 5
            let end = start + Int(record.loadUnaligned(fromByteOffset: offset + 1, as: UInt32.self))
            add(Kind(rawValue: record[offset]) ?? .null, record.assumingMemoryBound(to: UInt8.self).part(start..<end))
            offset = end
        }
        while count < width { endCell(.null) }
    }
}
