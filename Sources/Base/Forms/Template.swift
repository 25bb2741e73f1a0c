import Basics
import FEEL

/// A text with `{{expression}}`, `{{#if condition}}…{{/if}}` and `{{#loop list}}…{{/loop}}`.
struct Template: Sendable {
    enum Part: Sendable {
        case text(String)
        case insert(FEELExpression)
        case condition(FEELExpression, [Part])
        case loop(FEELExpression, [Part])

        var expressions: [FEELExpression] {
            switch self {
            case .text: []
            case .insert(let expression): [expression]
            case .condition(let expression, let parts), .loop(let expression, let parts):
                [expression] + parts.flatMap(\.expressions)
            }
        }
    }

    struct SyntaxError: Error {
        let message: String
    }

    private struct Block {
        let name: String
        let expression: FEELExpression
        let partsBefore: [Part]
    }

    private(set) var parts: [Part] = []

    /// Nil for a text without tags. Braces that are never closed are text.
    init?(_ source: String) throws(SyntaxError) {
        var rest = Array(source.utf8)[...]
        var blocks: [Block] = []
        var hasTags = false
        while let open = rest.firstRange(of: Array("{{".utf8)), let close = Self.end(ofTag: rest[open.upperBound...]) {
            hasTags = true
            self.parts.append(.text(String(decoding: rest[..<open.lowerBound], as: UTF8.self)))
            let tag = String(decoding: rest[open.upperBound..<close], as: UTF8.self).trimmed
            rest = rest[(close + 2)...]
            guard try self.readBlockTag(tag, &blocks) else {
                self.parts.append(.insert(try Self.expression(tag)))
                continue
            }
            // A block's tag on a line of its own leaves no empty line, which would end a Markdown table.
            if rest.starts(with: "\r\n".utf8) { rest.removeFirst() }
            if rest.first == UInt8(ascii: "\n") { rest.removeFirst() }
        }
        guard hasTags else { return nil }
        if let block = blocks.last {
            throw SyntaxError(message: "{{#\(block.name)}} is not closed. Add {{/\(block.name)}}")
        }
        self.parts.append(.text(String(decoding: rest, as: UTF8.self)))
    }

    /// Compiles FEEL with or without a leading `=`. An empty expression, which the Modeler leaves behind, is null.
    static func expression(_ text: String) throws(SyntaxError) -> FEELExpression {
        let source = (text.utf8.first == UInt8(ascii: "=") ? String(text.unicodeScalars.dropFirst()) : text).trimmed
        do {
            var limits = FEELLimits.default
            limits.allowsCaret = true
            return try FEELExpression(source.isEmpty ? "null" : source, limits: limits)
        } catch {
            throw SyntaxError(message: "\(error) of the expression '\(source.prefix(100))'")
        }
    }

    /// - Returns: whether the tag opens or closes a block.
    private mutating func readBlockTag(_ tag: String, _ blocks: inout [Block]) throws(SyntaxError) -> Bool {
        for name in ["if", "loop"] {
            if tag.hasPrefix("#" + name) {
                guard blocks.count < FormLimits.depth else {
                    throw SyntaxError(message: "Blocks can be nested at most \(FormLimits.depth) deep")
                }
                let expression = try Self.expression(String(tag.dropFirst(name.count + 1)).trimmed)
                blocks.append(Block(name: name, expression: expression, partsBefore: self.parts))
                self.parts = []
                return true
            }
            guard tag == "/" + name else { continue }
            guard let block = blocks.popLast(), block.name == name else {
                throw SyntaxError(message: "{{/\(name)}} has no matching {{#\(name)}}")
            }
            let part: Part =
                name == "if" ? .condition(block.expression, self.parts) : .loop(block.expression, self.parts)
            self.parts = block.partsBefore + [part]
            return true
        }
        return false
    }

    /// Finds the closing `}}`, passing over FEEL's strings and contexts.
    private static func end(ofTag text: ArraySlice<UInt8>) -> Int? {
        var (depth, isInString, isEscaped) = (0, false, false)
        for index in text.indices.dropLast() {
            let byte = text[index]
            if byte == UInt8(ascii: "\""), !isEscaped { isInString.toggle() }
            isEscaped = byte == UInt8(ascii: "\\") && !isEscaped
            if isInString { continue }
            if byte == UInt8(ascii: "{") { depth += 1 }
            guard byte == UInt8(ascii: "}") else { continue }
            if depth == 0, text[index + 1] == byte { return index }
            depth = max(depth - 1, 0)
        }
        return nil
    }
}
