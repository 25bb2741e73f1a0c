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

    /// A column with a field's exact name is that field. Otherwise case and surrounding blanks do not count, and
    /// failing that, neither does what separates words.
    func bind(_ layout: Layout) throws(RowFault) -> Binding {
        var names = layout.names
        var owners = names.map { name in fields.firstIndex { $0.name == name } }
        var missing = fields.indices.filter { !owners.contains($0) }
        for form in [Layout.looseForm, Layout.joinedForm] where !missing.isEmpty {
            let forms = layout.names.map(form)
            for position in missing {
                let (name, wanted) = (fields[position].name, form(fields[position].name))
                let columns = forms.indices.filter { owners[$0] == nil && forms[$0] == wanted }
                guard columns.count <= 1 else {
                    let found = listed(columns.map { layout.names[$0] })
                    throw RowFault("The columns \(found) all match the field \(quoted(name)). Rename all but one")
                }
                if let column = columns.first { (owners[column], names[column]) = (position, name) }
            }
            missing.removeAll { owners.contains($0) }
        }
        let output = Layout(names + missing.map { fields[$0].name })
        return Binding(input: layout, output: output, fields: owners, missing: missing)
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
        let needed = missing.count == fields.count ? missing : missing.filter(\.isRequired)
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
