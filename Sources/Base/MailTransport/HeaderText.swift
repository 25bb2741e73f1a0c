import Basics
import Foundation

/// Writes any text so that it stays one value of one header.
enum HeaderText {
    /// Such as a subject. Line breaks become spaces.
    static func unstructured(_ text: String) -> String {
        let line = oneLine(text)
        let words = line.split(separator: " ", omittingEmptySubsequences: false)
        guard isPlain(line), words.allSatisfy({ $0.count < 900 }) else { return encodedWords(line) }
        var (folded, width) = (String(words[0]), words[0].count + 9)
        for word in words.dropFirst() {
            if !word.isEmpty, width + word.count >= 78 { (folded, width) = (folded + "\r\n", 0) }
            (folded, width) = (folded + " " + word, width + 1 + word.count)
        }
        return folded
    }

    /// The name before an address.
    static func phrase(_ text: String) -> String {
        isPlain(text) && text.count < 400 ? quoted(text) : encodedWords(text)
    }

    /// A parameter with its leading semicolon, by RFC 2231 where it has to be.
    static func parameter(_ name: String, _ text: String) -> String {
        let line = oneLine(text)
        if isPlain(line), line.count < 400 { return ";\r\n \(name)=\(quoted(line))" }
        let allowed = CharacterSet(charactersIn: "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_")
        let pieces = pieces(of: line, bytes: 60).map { $0.addingPercentEncoding(withAllowedCharacters: allowed) ?? "" }
        guard pieces.count > 1 else { return ";\r\n \(name)*=utf-8''\(pieces[0])" }
        return pieces.enumerated().map { ";\r\n \(name)*\($0)*=\($0 == 0 ? "utf-8''" : "")\($1)" }.joined()
    }

    private static func oneLine(_ text: String) -> String {
        let lines = text.unicodeScalars.split(whereSeparator: \.isControl).map { String($0) }
        return lines.joined(separator: " ").trimmingCharacters(in: .whitespaces)
    }

    /// A reader would decode what looks like an encoded word, and might find a line break in it.
    private static func isPlain(_ text: String) -> Bool { text.isASCII && !text.contains("=?") }

    private static func quoted(_ text: String) -> String {
        "\"" + text.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"") + "\""
    }

    /// RFC 2047.
    private static func encodedWords(_ text: String) -> String {
        pieces(of: text, bytes: 39).map { "=?utf-8?b?\(Base64.encode(text: $0))?=" }.joined(separator: "\r\n ")
    }

    /// At least one piece, and no code point is split.
    private static func pieces(of text: String, bytes limit: Int) -> [String] {
        var pieces = [""]
        for scalar in text.unicodeScalars {
            if pieces[pieces.count - 1].utf8.count + UTF8.width(scalar) > limit { pieces.append("") }
            pieces[pieces.count - 1].unicodeScalars.append(scalar)
        }
        return pieces
    }
}
