import Basics
package import JSON

/// A Mustache template that is filled with JSON data (`docs/reference/templates.md`).
///
///     try Template(text, name: "with.html", escaping: .html).render(data, formats: TemplateFormats(with, context))
package struct Template: Sendable {
    package enum Escaping: Sendable {
        /// Values stay text in HTML elements and in quoted attributes.
        case html
        case plain
    }

    /// The size of a template.
    package static let byteLimit = 1 << 20
    static let outputLimit = 32 << 20

    let name: String
    let escaping: Escaping
    private let parts: [TemplatePart]

    /// - Parameter name: what messages call it, such as its path.
    /// - Throws: a final `JobFailure`: `TEMPLATE` with the line of the mistake, or `TOO_LARGE`.
    package init(_ text: String, name: String, escaping: Escaping) throws {
        guard text.utf8.count <= Self.byteLimit else { throw Self.tooLarge(name) }
        var scanner = TagScanner(text, name: name, escaping: escaping)
        parts = try scanner.scan()
        self.name = name
        self.escaping = escaping
    }

    /// For the contents of a file. Read at most `byteLimit + 1` bytes of it.
    package init(bytes: [UInt8], name: String, escaping: Escaping) throws {
        guard bytes.count <= Self.byteLimit else { throw Self.tooLarge(name) }
        guard let text = try? TextDecoder.decode(bytes) else {
            throw JobFailure("TEMPLATE", "The template \(quoted(name)) is not UTF-8. Save it as UTF-8", isFinal: true)
        }
        try self.init(String(decoding: text, as: UTF8.self), name: name, escaping: escaping)
    }

    /// - Throws: a final `JobFailure`: `TEMPLATE` with the field and its line, or `TOO_LARGE`.
    package func render(_ data: JSONValue, formats: TemplateFormats) throws -> String {
        var rendering = Rendering(self)
        try rendering.add(parts, in: Scope(data, formatter: ValueFormatter(formats)))
        return rendering.text
    }

    private static func tooLarge(_ name: String) -> JobFailure {
        .tooLarge("The template \(quoted(name)) is larger than 1 MiB. Move images and styles into files of their own")
    }
}

/// What is wrong with one tag.
struct TagMistake: Error {
    let text: String

    init(_ text: String) { self.text = text }

    func failure(in template: String, line: Int) -> JobFailure {
        JobFailure("TEMPLATE", "\(quoted(template)), line \(line): \(text)", isFinal: true)
    }
}
