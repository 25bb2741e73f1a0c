package import JSON
package import JobKit

/// A file with the bad rows of a source as they were read, each with its reason. It has the source's format, and
/// readers ignore the reasons, so the step that wrote it can read it once it is corrected.
package final class Rejects {
    static let column = "_rejection"

    private let target: RowTarget
    private let marked = Row()
    private var layouts: (input: Layout, output: Layout)?

    package init(_ draft: FileDraft, for source: RowSource) throws {
        let (given, named) = (source.format, RowFormat.Kind(path: draft.target.name))
        let isJSON = [given.kind, named].allSatisfy { $0 == .json || $0 == .jsonl }
        var format = RowFormat(isJSON ? named ?? given.kind : given.kind)
        guard named == nil || named == format.kind || format.kind == .fixed else {
            throw JobFailure.invalid(
                "The rejects file gets the source's format, so that it can be fed in again. "
                    + "End its name in .\(format.kind.rawValue)"
            )
        }
        (format.delimiter, format.sheet) = (given.delimiter, .string(Self.column))
        format.element = String(given.element.split(separator: ":").last ?? "")
        // The mark outranks an encoding that the step names, and makes Excel show accents.
        format.hasByteOrderMark = format.kind == .csv || given.encoding != nil
        if format.kind == .fixed {
            format.columns = (given.columns ?? []) + [RowFormat.Column(name: Self.column)]
            format.skippedRows = given.skippedRows
        } else if let layout = source.table?.layout {
            format.columns = ([Self.column] + layout.names).map { RowFormat.Column(name: $0) }
        }
        target = try RowTarget(format, to: draft, isForRejects: true)
    }

    package func add(_ row: Row, reason: String) throws {
        // A row that is no object has no place for a reason.
        guard row.layout.isObject else { return try target.add(row) }
        if layouts?.input !== row.layout { layouts = (row.layout, Layout([Self.column] + row.layout.names)) }
        marked.reset()
        marked.layout = layouts?.output ?? row.layout
        marked.add(.text, String(decoding: reason.utf8.map { max($0, .space) }, as: UTF8.self))
        for index in row.cells.indices { marked.add(row.cells[index].kind, row[index]) }
        try target.add(marked)
    }

    /// - Returns: the path of the file.
    package func finish(_ overwrite: Overwrite) throws -> JSONValue { try target.finish(overwrite)["path"] ?? .null }

    static func isHeader(_ row: Row) -> Bool { row.count > 1 && row[0].elementsEqual(column.utf8) }

    /// Removes from a record what a rejects file has added.
    static func restore(_ row: Row, isEscaped: Bool) {
        if row.count > 0 { row.cells.removeFirst() }
        for index in row.cells.indices where isEscaped && row[index].first == .apostrophe {
            if Formulas.needsEscape(row[index], isReversible: true) { row.cells[index].range.removeFirst() }
        }
    }
}
