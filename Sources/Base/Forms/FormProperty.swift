/// A property of a form's components. The parser, the renderer's input, `check` and the manual follow from `all`.
package struct FormProperty: Sendable {
    enum Use {
        /// A constant that the server reads.
        case constant
        /// A constant that is passed on to the renderer.
        case rendered
        /// May be an expression.
        case expression
        /// May be an expression or a template, and is passed on as text.
        case text
        /// May be an expression or a template, and is Markdown or HTML.
        case markup
        /// It has no effect in Camunda either.
        case annotation
        /// Without it, the form only looks different.
        case notShown
        /// Without it, the form would submit other data.
        case unsupported
    }

    package let name: String
    /// The components that have it.
    package let owners: String
    /// As JSON; empty if there is none.
    package let defaultValue: String
    package let note: String
    let use: Use

    package var isImplemented: Bool { self.use != .notShown && self.use != .unsupported }

    private init(_ name: String, _ owners: String, _ use: Use, default value: String = "", _ note: String = "") {
        (self.name, self.owners, self.use, self.defaultValue, self.note) = (name, owners, use, value, note)
    }

    static func names(_ uses: Use...) -> [String] { all.filter { uses.contains($0.use) }.map(\.name) }

    /// The types that are shown as groups.
    static let pageTypes = ["multipage", "page"]
    package static let componentTypes = Component.Kind.allCases.map(\.rawValue) + pageTypes

    private static let choices = "radio, select, checklist, taglist"
    private static let inputs = "textfield, textarea"
    private static let containers = "group, dynamiclist"

    package static let all: [FormProperty] = [
        .init("type", "all", .constant),
        .init("id", "all", .annotation, "names the component in messages"),
        .init("properties", "all", .annotation, "custom properties, for your own applications"),
        .init("conditional.hide", "all", .expression, default: "false"),
        .init("key", "fields", .constant),
        .init("label", "fields, containers, table, iframe, button", .text),
        .init("description", "fields", .text),
        .init("defaultValue", "fields", .constant),
        .init("readonly", "fields, containers", .expression, default: "false"),
        .init("disabled", "fields, containers", .expression, default: "false"),
        .init("omitFromSubmit", "fields", .unsupported, default: "false", "The field is submitted all the same"),
        .init("validate.required", "fields", .constant, default: "false"),
        .init("validate.min", "number", .expression),
        .init("validate.max", "number", .expression),
        .init("validate.minLength", inputs, .expression),
        .init("validate.maxLength", inputs, .expression),
        .init("validate.pattern", "textfield", .constant),
        .init("validate.patternErrorMessage", "textfield", .constant),
        .init("validate.validationType", "textfield", .constant, "`email` or `phone`"),
        .init("subtype", "datetime", .rendered, default: "\"date\""),
        .init("dateLabel", "datetime", .text),
        .init("timeLabel", "datetime", .text),
        .init("use24h", "datetime", .notShown, default: "false", "The browser's settings choose the format of times"),
        .init("timeInterval", "datetime", .rendered, "sets the steps of the picker, and is not enforced"),
        .init("timeSerializingFormat", "datetime", .rendered, default: "\"utc_offset\""),
        .init("disallowPassedDates", "datetime", .rendered, default: "false"),
        .init("values", choices, .constant),
        .init("valuesKey", choices, .constant),
        .init("valuesExpression", choices, .expression),
        .init("searchable", "select", .rendered, default: "false"),
        .init("increment", "number", .rendered),
        .init("decimalDigits", "number", .constant),
        .init("serializeToString", "number", .constant, default: "false"),
        .init("appearance.prefixAdorner", "textfield, number", .text),
        .init("appearance.suffixAdorner", "textfield, number", .text),
        .init("expression", "expression", .expression),
        .init("computeOn", "expression", .constant, "either value computes on every change and on submission"),
        .init("components", containers, .constant),
        .init("path", containers, .constant),
        .init("showOutline", containers, .rendered, default: "false"),
        .init("verticalAlignment", containers, .rendered, default: "\"start\""),
        .init("isRepeating", "dynamiclist", .constant, default: "true"),
        .init("defaultRepetitions", "dynamiclist", .constant, default: "1"),
        .init("allowAddRemove", "dynamiclist", .constant, default: "true"),
        .init("disableCollapse", "dynamiclist", .rendered, default: "false"),
        .init("nonCollapsedItems", "dynamiclist", .rendered),
        .init("dataSource", "table, documentPreview", .expression),
        .init("columns", "table", .constant),
        .init("columnsExpression", "table", .expression),
        .init("rowCount", "table", .rendered),
        .init("maxHeight", "documentPreview", .rendered),
        .init("endpointKey", "documentPreview", .notShown, "Documents always come from this server"),
        .init("text", "text", .markup),
        .init("content", "html", .markup),
        .init("source", "image", .text, "an image of another site appears as a link"),
        .init("alt", "image", .text),
        .init("url", "iframe", .text, "appears as a link"),
        .init("security", "iframe", .notShown, "The page appears as a link, not in a frame"),
        .init("height", "iframe, spacer", .rendered),
        .init("accept", "filepicker", .text),
        .init("multiple", "filepicker", .expression, default: "false"),
        .init("action", "button", .rendered, default: "\"submit\""),
        .init("layout", "all", .rendered, "`row` and `columns`"),
        .init("showSubmit", "multipage", .notShown, pagesNote),
        .init("disableInvalidNavigation", "multipage", .notShown, pagesNote),
        .init("nextLabel", "page", .notShown, pagesNote),
        .init("backLabel", "page", .notShown, pagesNote),
        .init("submitLabel", "page", .notShown, pagesNote),
    ]

    private static let pagesNote = "Pages appear one below the other"
}
