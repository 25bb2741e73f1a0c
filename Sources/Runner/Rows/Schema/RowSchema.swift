import FEEL
import JSON
package import JobKit
package import JobSchema

/// The fields that rows should have, with their types.
package struct RowSchema {
    /// Which cell of the rows with one layout belongs to which field.
    struct Binding {
        let input: Layout
        /// The input's names, spelled as in the schema, and then the missing fields.
        let output: Layout
        /// The position of each column's field, if it has one.
        let fields: [Int?]
        let missing: [Int]
    }

    package static let argument = JobArgument(
        "schema",
        .map(
            .object([
                JobArgument(
                    "type",
                    .words(Field.ValueType.allCases.map(\.rawValue)),
                    "Strings are converted; empty ones become null. `any` keeps a group, and `list` is always a list.",
                    default: .string("string")
                ),
                JobArgument("required", .boolean, "Whether an empty value is an error.", default: .bool(false)),
                JobArgument("default", .any, "The value if the field is empty or absent. It may be `null`."),
                JobArgument(
                    "decimal",
                    .words([".", ","]),
                    "The decimal separator. Unless given it is a point, and `1,234` is ambiguous."
                ).checkedOnlyAtRunTime,
                JobArgument("format", .text, "For dates and times: a pattern like `dd/MM/yyyy HH:mm`, or `serial`."),
                JobArgument(
                    "path",
                    .any,
                    "For XML and JSON: where the value is, like `a/b/@c` or `../d`. Of a list, the first with a value."
                ),
                JobArgument("join", .text, "Joins repeated values to one, with this text between them."),
                JobArgument("check", .expression, "A condition that the row must meet, unless the value is empty."),
            ])
        ),
        "The fields to convert and check, by name."
    )

    package static let splitArgument = JobArgument(
        "split",
        .text,
        "For XML and JSON: the path of a repeated part. Each occurrence is a row, and the schema's paths begin there."
    )

    let fields: [Field]
    private(set) var split: FieldPath?
    private(set) var usage = RowUsage()

    /// Whether rows are put together from the schema's fields.
    var hasPaths: Bool { split != nil || fields.contains { !$0.paths.isEmpty } }

    init(fields: [Field] = []) { self.fields = fields }

    package init(_ with: JobArguments) throws {
        let schema = try with.object("schema")
        fields = try (schema?.members ?? []).compactMap { member in
            try schema?.object(member.key).map { try Field(member.key, $0) }
        }
        usage = RowUsage(with)
        split = try with.text("split").map { try FieldPath($0, of: "split") }
        guard let split else { return }
        guard split.ups == 0, !split.isCount, !split.steps.isEmpty, !fields.isEmpty else {
            throw JobFailure.invalid("'split' needs a path that leads into the row, and a 'schema' with the fields")
        }
    }

    func bind(_ layout: Layout) throws(RowFault) -> Binding {
        let columns = try layout.columns(named: fields.map(\.name))
        var (names, owners) = (layout.names, [Int?](repeating: nil, count: layout.names.count))
        for case (let position, let column?) in columns.enumerated() {
            (owners[column], names[column]) = (position, fields[position].name)
        }
        let missing = fields.indices.filter { columns[$0] == nil }
        let output = Layout(names + missing.map { fields[$0].name }, isSparse: layout.isSparse)
        return Binding(input: layout, output: output, fields: owners, missing: missing)
    }

    /// Of the fields that a source lacks, those without which no row could be right.
    func needed(of missing: [Field]) -> [Field] {
        let undefaulted = missing.filter { !$0.hasDefault }
        return missing.count == fields.count ? undefaulted : undefaulted.filter(\.isRequired)
    }

    private func unread(of names: [String]) -> [String] {
        let read = Set((fields.map(\.name) + usage.references.joined()).map(Layout.joinedForm))
        return names.filter { !read.contains(Layout.joinedForm(of: $0)) }
    }

    /// A name of the source that nothing reads, and that was probably meant for a field.
    func rival(of field: Field, among names: [String]) -> String? {
        unread(of: names).first { Layout.isNear($0, field.name, orRelated: !field.hasDefault) }
    }

    /// Without a column that chooses or adds up rows, the whole result changes. So any unread one may have replaced it.
    func successors(of field: Field, among columns: [String]) -> [String] {
        let decides = usage.deciding.contains { Layout.joinedForm(of: $0) == Layout.joinedForm(of: field.name) }
        return decides && !field.hasDefault ? unread(of: columns) : []
    }

    /// The columns that `map` leaves out although it reads this absent field. One of them may be the field, renamed.
    func leftOut(beside field: String, among columns: [String]) -> [String] {
        let isRead = usage.references.joined().contains { Layout.joinedForm(of: $0) == Layout.joinedForm(of: field) }
        return usage.isPartial && isRead ? unread(of: columns) : []
    }

    /// Rejects a table of which no row could be right.
    ///
    /// - Parameter sheets: those of the workbook, if the table is in one.
    func check(header: Layout, sheets: [String]) throws {
        let missing: [Field]
        do {
            missing = try bind(header).missing.map { fields[$0] }
        } catch {
            throw JobFailure.badContent(error.text)
        }
        let needed = needed(of: missing)
        guard !needed.isEmpty else { return }
        throw JobFailure(
            "BAD_ROW",
            "There is no column for \(listed(needed.map(\.name))); the header has \(listed(header.names)). "
                + (sheets.count > 1 ? "Set 'sheet' to one of \(listed(sheets)), or correct " : "Correct ")
                + "the schema or the file, which 'thalweg files inspect' describes",
            isFinal: true
        )
    }
}

extension JobArguments {
    func expression(_ name: String) throws -> FEELExpression? {
        guard let text = try text(name) else { return nil }
        do {
            return try FEELExpression(String(text.trimmingPrefix("=")))
        } catch {
            throw JobFailure.invalid("'\(name)' is no FEEL: \(error)")
        }
    }
}
