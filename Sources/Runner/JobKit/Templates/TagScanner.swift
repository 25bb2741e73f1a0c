import Foundation

/// Splits a template into text, values and sections, and checks its tags.
struct TagScanner {
    private struct OpenSection {
        var tag: TemplateTag
        let text: String
        /// What precedes it in the section around it.
        let before: [TemplatePart]
    }

    private static let tagLimit = 5_000
    private static let depthLimit = 32

    /// Of the innermost open section, or else of the template.
    private var parts: [TemplatePart] = []
    private let name: String
    private let escaping: Template.Escaping
    private var rest: ArraySlice<UInt8>
    private var delimiters = (open: Array("{{".utf8), close: Array("}}".utf8))
    private var line = 1
    private var markup = MarkupContext()
    private var openSections: [OpenSection] = []
    private var isAtLineStart = true

    init(_ text: String, name: String, escaping: Template.Escaping) {
        (self.name, self.escaping, rest) = (name, escaping, Array(text.utf8)[...])
    }

    mutating func scan() throws -> [TemplatePart] {
        do {
            return try split()
        } catch {
            throw error.failure(in: name, line: line)
        }
    }

    private mutating func split() throws(TagMistake) -> [TemplatePart] {
        if let control = rest.firstIndex(where: { $0 <= 2 }) {
            _ = take(upTo: control)
            throw TagMistake("there is a control character. Remove it, and save the template as UTF-8")
        }
        var count = 0
        while let start = find(delimiters.open) {
            markup.read(rest[..<start])
            let before = take(upTo: start)
            count += 1
            guard count <= Self.tagLimit else {
                throw TagMistake("there are more than \(Self.tagLimit) tags. Repeat rows with a section")
            }
            rest = rest.dropFirst(delimiters.open.count)
            let close = (rest.first == UInt8(ascii: "{") ? [UInt8(ascii: "}")] : []) + delimiters.close
            guard let end = find(close) else {
                throw TagMistake("a tag is not closed. End it with \(String(decoding: close, as: UTF8.self))")
            }
            let content = String(decoding: rest[..<end], as: UTF8.self).trimmingCharacters(in: .whitespacesAndNewlines)
            let blanks = Self.isValue(content) ? nil : blanksAround(before, after: rest[(end + close.count)...])
            addText(before.dropLast(blanks?.before ?? 0))
            try addTag(content)
            _ = take(upTo: end + close.count + (blanks?.after ?? 0))
            isAtLineStart = blanks != nil
        }
        addText(take(upTo: rest.endIndex))
        guard let section = openSections.last else { return parts }
        line = section.tag.line
        throw TagMistake("the section \(quoted(section.text)) is not closed. End it with {{/\(section.text)}}")
    }

    private static func isValue(_ content: String) -> Bool { !"!=#^/".contains(content.first ?? " ") }

    /// A tag that prints nothing and stands alone on its line takes the line with it.
    /// - Returns: the sizes of its indentation and of the rest of its line; nil if it is not alone.
    private func blanksAround(_ before: ArraySlice<UInt8>, after: ArraySlice<UInt8>) -> (before: Int, after: Int)? {
        func isBlank(_ byte: UInt8) -> Bool { byte == UInt8(ascii: " ") || byte == UInt8(ascii: "\t") }
        let indentation = before.reversed().prefix(while: isBlank).count
        guard before.dropLast(indentation).last.map({ $0 == UInt8(ascii: "\n") }) ?? isAtLineStart else { return nil }
        let tail = after.drop(while: isBlank)
        let lineBreak = ["\n", "\r\n"].first { tail.starts(with: $0.utf8) }
        guard lineBreak != nil || tail.isEmpty else { return nil }
        return (indentation, after.count - tail.count + (lineBreak?.utf8.count ?? 0))
    }

    private func find(_ bytes: [UInt8]) -> Int? {
        rest.indices.first { rest[$0] == bytes[0] && rest[$0...].starts(with: bytes) }
    }

    private mutating func take(upTo end: Int) -> ArraySlice<UInt8> {
        let bytes = rest[..<end]
        rest = rest[end...]
        line += bytes.count { $0 == 10 }
        if let last = openSections.indices.last { openSections[last].tag.contentBytes += bytes.count }
        return bytes
    }

    private mutating func addText(_ bytes: ArraySlice<UInt8>) {
        if !bytes.isEmpty { parts.append(.text(String(decoding: bytes, as: UTF8.self))) }
    }

    private mutating func addTag(_ content: String) throws(TagMistake) {
        let text = content.dropFirst().trimmingCharacters(in: .whitespacesAndNewlines)
        switch content.first {
        case "!": break
        case "=":
            let parts = text.dropLast().split(whereSeparator: \.isWhitespace).map { Array($0.utf8) }
            guard text.last == "=", parts.count == 2, parts.allSatisfy({ $0.count <= 8 }) else {
                throw TagMistake("the delimiters are not valid. Set them like {{=<% %>=}}, with up to 8 bytes each")
            }
            delimiters = (parts[0], parts[1])
        case "#", "^":
            guard openSections.count < Self.depthLimit else {
                throw TagMistake("sections are nested more than \(Self.depthLimit) deep. Simplify the template")
            }
            let tag = try tag(content.first == "#" ? .section : .invertedSection, text)
            openSections.append(OpenSection(tag: tag, text: text, before: parts))
            parts = []
        case "/":
            guard let section = openSections.popLast() else {
                throw TagMistake("{{/\(text.prefix(200))}} closes no section. Remove it, or open the section")
            }
            guard (try? TagExpression(text)) == section.tag.expression else {
                let start = section.tag.line
                throw TagMistake("the section of line \(start) is still open. End it with {{/\(section.text)}} first")
            }
            parts = section.before + [.tag(section.tag, content: parts)]
        case ">", "<", "$": throw TagMistake("partials and inheritance are not supported. Put their text here")
        case "{", "&":
            guard escaping == .plain else {
                throw TagMistake("values cannot be inserted as HTML. Write {{\(text.prefix(200))}}")
            }
            parts.append(.tag(try tag(.value, text), content: []))
        default: parts.append(.tag(try tag(.value, content), content: []))
        }
    }

    private func tag(_ role: TemplateTag.Role, _ text: String) throws(TagMistake) -> TemplateTag {
        TemplateTag(role: role, expression: try TagExpression(text), line: line, isInStyle: markup.isInStyle)
    }
}
