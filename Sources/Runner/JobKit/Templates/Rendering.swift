import JSON

/// The output of one call of `Template.render`.
struct Rendering {
    private(set) var text = ""
    private let template: Template
    private var bytes = 0

    init(_ template: Template) { self.template = template }

    mutating func add(_ parts: [TemplatePart], in scope: Scope) throws {
        for part in parts {
            switch part {
            case .text(let piece): text += piece
            case .tag(let tag, let content):
                do {
                    let value = try scope.evaluate(tag.expression)
                    try tag.role == .value ? addValue(value, tag) : addSection(value, tag, content, in: scope)
                } catch let mistake as TagMistake {
                    throw mistake.failure(in: template.name, line: tag.line)
                }
            }
        }
    }

    private mutating func addValue(_ value: JSONValue, _ tag: TemplateTag) throws {
        guard let plain = value.isNull ? "" : value.scalarText else {
            let name = quoted(tag.expression.subject)
            throw TagMistake("\(name) is \(value.kindName), which cannot be printed. Use it in a section")
        }
        let escaped = template.escaping == .html ? MarkupContext.escaped(plain, inStyle: tag.isInStyle) : plain
        try charge(escaped.utf8.count)
        text += escaped
    }

    private mutating func addSection(
        _ value: JSONValue,
        _ tag: TemplateTag,
        _ content: [TemplatePart],
        in scope: Scope
    ) throws {
        let isSet = Scope.isSet(value)
        guard isSet == (tag.role == .section) else { return }
        let items = isSet ? value.arrayValue : nil
        try charge(tag.contentBytes * (items?.count ?? 1))
        guard let items else { return try add(content, in: isSet && value != .bool(true) ? scope.inner(value) : scope) }
        for inner in scope.inner(items: items) { try add(content, in: inner) }
    }

    /// Counts output before it is produced.
    private mutating func charge(_ count: Int) throws {
        bytes += count
        guard bytes > Template.outputLimit else { return }
        throw JobFailure.tooLarge("The template \(quoted(template.name)) gives more than 32 MiB. Use less data")
    }
}
