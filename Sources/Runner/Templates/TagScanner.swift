import Foundation
import JobKit

/// Checks a template's tags, and replaces each with its number in `tags`.
struct TagScanner {
    private static let tagLimit = 5_000
    private static let depthLimit = 32
    /// The delimiters of the result. Templates may not contain these control characters.
    private static let (opening, closing) = ("\u{1}\u{1}", "\u{2}\u{2}")

    private(set) var tags: [TemplateTag] = []
    private let name: String
    private let escaping: Template.Escaping
    private var rest: ArraySlice<UInt8>
    private var delimiters = (open: Array("{{".utf8), close: Array("}}".utf8))
    private var line = 1
    private var markup = MarkupContext()
    private var openSections: [(number: Int, text: String)] = []

    init(_ text: String, name: String, escaping: Template.Escaping) {
        (self.name, self.escaping, rest) = (name, escaping, Array(text.utf8)[...])
    }

    /// - Returns: the template for the library.
    mutating func scan() throws -> String {
        do {
            return try rewrite()
        } catch {
            throw error.failure(in: name, line: line)
        }
    }

    private mutating func rewrite() throws(TagMistake) -> String {
        if let control = rest.firstIndex(where: { $0 <= 2 }) {
            _ = take(upTo: control)
            throw TagMistake("there is a control character. Remove it, and save the template as UTF-8")
        }
        var (result, count) = ("{{=\(Self.opening) \(Self.closing)=}}\n", 0)
        while let start = find(delimiters.open) {
            markup.read(rest[..<start])
            result += take(upTo: start)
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
            result += Self.opening + (try replacement(for: content)) + Self.closing
            _ = take(upTo: end + close.count)
        }
        result += take(upTo: rest.endIndex)
        guard let section = openSections.last else { return result }
        line = tags[section.number].line
        throw TagMistake("the section \(quoted(section.text)) is not closed. End it with {{/\(section.text)}}")
    }

    private func find(_ bytes: [UInt8]) -> Int? {
        rest.indices.first { rest[$0] == bytes[0] && rest[$0...].starts(with: bytes) }
    }

    private mutating func take(upTo end: Int) -> String {
        let bytes = rest[..<end]
        rest = rest[end...]
        line += bytes.count { $0 == 10 }
        if let section = openSections.last { tags[section.number].contentBytes += bytes.count }
        return String(decoding: bytes, as: UTF8.self)
    }

    private mutating func replacement(for content: String) throws(TagMistake) -> String {
        let text = content.dropFirst().trimmingCharacters(in: .whitespacesAndNewlines)
        switch content.first {
        case "!": return "!"
        case "=":
            let parts = text.dropLast().split(whereSeparator: \.isWhitespace).map { Array($0.utf8) }
            guard text.last == "=", parts.count == 2, parts.allSatisfy({ $0.count <= 8 }) else {
                throw TagMistake("the delimiters are not valid. Set them like {{=<% %>=}}, with up to 8 bytes each")
            }
            delimiters = (parts[0], parts[1])
            return "!"
        case "#", "^":
            guard openSections.count < Self.depthLimit else {
                throw TagMistake("sections are nested more than \(Self.depthLimit) deep. Simplify the template")
            }
            let number = try add(content.first == "#" ? .section : .invertedSection, text)
            openSections.append((number, text))
            return "\(content.prefix(1))\(number)"
        case "/":
            guard let section = openSections.popLast() else {
                throw TagMistake("{{/\(text.prefix(200))}} closes no section. Remove it, or open the section")
            }
            guard (try? TagExpression(text)) == tags[section.number].expression else {
                let start = tags[section.number].line
                throw TagMistake("the section of line \(start) is still open. End it with {{/\(section.text)}} first")
            }
            return "/\(section.number)"
        case ">", "<", "$": throw TagMistake("partials and inheritance are not supported. Put their text here")
        case "{", "&":
            guard escaping == .plain else {
                throw TagMistake("values cannot be inserted as HTML. Write {{\(text.prefix(200))}}")
            }
            return "&\(try add(.value, text))"
        default: return "&\(try add(.value, content))"
        }
    }

    private mutating func add(_ role: TemplateTag.Role, _ text: String) throws(TagMistake) -> Int {
        let expression = try TagExpression(text)
        tags.append(TemplateTag(role: role, expression: expression, line: line, isInStyle: markup.isInStyle))
        return tags.count - 1
    }
}
