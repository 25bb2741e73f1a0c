import Basics
package import JSON
package import JobKit

/// Where rows go: into a file, a text or a list.
package final class RowTarget {
    /// Sees an XML target's text before it is written.
    package var xsd: XMLSchemaCheck?
    private let formats: ColumnFormats?
    private let writer: RowWriter?
    private let draft: FileDraft?
    private let content: ContentWriter?
    /// Nil for UTF-8.
    private let encoder: TextEncoder?
    private var rows: [JSONValue] = []
    private var size = 0
    /// The version that a workbook keeps sheets from.
    private var base: FileDraft.Version?
    /// How much of the writer's text `xsd` has seen.
    private var checked = 0

    /// Collects a list.
    package init() { (writer, draft, content, encoder, formats) = (nil, nil, nil, nil, nil) }

    /// - Parameter draft: nil collects a text.
    package convenience init(
        _ format: RowFormat,
        to draft: FileDraft?,
        formats: ColumnFormats? = nil,
        sheets: SheetPlan? = nil
    ) throws {
        var format = format
        if format.prefersTabs { format.delimiter = format.delimiter ?? .tab }
        try self.init(format, to: draft, isForRejects: false, formats: formats, sheets: sheets)
    }

    init(
        _ format: RowFormat,
        to draft: FileDraft?,
        isForRejects: Bool,
        formats: ColumnFormats? = nil,
        sheets: SheetPlan? = nil
    ) throws {
        self.formats = formats
        base = sheets?.base
        var sheet: SheetWriter?
        if format.kind == .xlsx {
            guard let draft else { throw JobFailure.invalid("The format xlsx needs a 'file'") }
            guard !ContentWriter.isCompressed(draft.target.name) else {
                throw JobFailure.invalid("A workbook is compressed already. Leave out the ending .gz")
            }
            sheet = try SheetWriter(draft, sheets ?? SheetPlan(format), formats)
        }
        let isTextFile = draft != nil && sheet == nil
        (self.draft, writer) = (draft, RowWriter(format, sheet: sheet, isForRejects: isForRejects))
        content = draft.map(ContentWriter.init)
        encoder = isTextFile ? try format.encoding.map(TextEncoder.init) : nil
        // iconv begins UTF-16 with a mark by itself.
        let isUTF8 = ["utf-8", "utf8"].contains(format.encoding?.lowercased() ?? "utf-8")
        if format.hasByteOrderMark, isTextFile, isUTF8 { writer?.out.append(TextDecoder.byteOrderMark) }
    }

    /// Makes a row bad if one of its lists or groups would become JSON in a column.
    package func expectXML() { writer?.readsXML = true }

    package func add(_ row: Row) throws {
        guard let writer else {
            rows.append(row.json)
            size += rows[rows.count - 1].serialized().count
            guard size <= JobLimits.resultBytes else { throw JobFailure.resultTooLarge }
            return
        }
        try writer.write(formats?.apply(to: row) ?? row)
        try check(writer, isLast: false)
        guard writer.out.count >= FileSource.pieceBytes else { return }
        if draft != nil { return try flush(writer.out, isLast: false) }
        guard writer.out.count <= JobLimits.resultBytes else { throw JobFailure.resultTooLarge }
    }

    private func check(_ writer: RowWriter, isLast: Bool) throws {
        guard let xsd else { return }
        try xsd.check(UnsafeRawBufferPointer(writer.out[checked..<writer.out.count]), isLast: isLast) { _ in
            isLast ? "the end of the target" : "row \(writer.count) of the target"
        }
        checked = writer.out.count
    }

    private func flush(_ out: ByteStore, isLast: Bool) throws {
        let bytes = Array(out.all)
        out.count = 0
        checked = 0
        try content?.write(encoder?.encode(bytes, isLast: isLast) ?? bytes, isLast: isLast)
    }

    /// Lets later steps of the run tell a result without rows or known columns from a failed delivery.
    private func markAsEmpty(_ writer: RowWriter, _ draft: FileDraft) {
        draft.markAsEmptied()
        if draft.target.path.hasPrefix(ObjectPath.workScheme) { writer.endEmptyTable() }
    }

    /// - Parameter columns: for the header of a table that has got no rows.
    /// - Returns: `rows`, `text`, or `path` and `bytes`.
    package func finish(_ overwrite: Overwrite, columns: () -> [String] = { [] }) throws -> JSONObject {
        var result = JSONObject()
        try formats?.checkNames()
        try writer?.close(columns: columns)
        if let writer { try check(writer, isLast: true) }
        if let writer, let draft {
            if writer.count == 0 { markAsEmpty(writer, draft) }
            try flush(writer.out, isLast: true)
            let (place, size) = try base.map(draft.commit(replacing:)) ?? draft.commit(overwrite)
            result.set("path", .string(place.path))
            result.set("bytes", .count(size))
        } else if let writer {
            result.set("text", .string(writer.out.all.text))
        } else {
            result.set("rows", .array(rows))
        }
        return result
    }
}
