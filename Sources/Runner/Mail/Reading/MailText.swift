import Foundation

/// Makes texts from mails usable, whatever their senders claim about them.
enum MailText {
    /// The one that a `<meta>` element names, unless that cannot be right for markup that was readable as ASCII.
    static func charset(ofHTML bytes: [UInt8]) -> String? {
        let head = String(decoding: bytes.prefix(2_048), as: UTF8.self).lowercased()
        let name = head.firstMatch(of: /<meta[^>]*charset *= *["']?([a-z0-9_-]+)/).map { String($0.1) }
        return name == "unicode" || name?.hasPrefix("utf-16") == true ? nil : name
    }

    /// A name that is safe as the last part of a path; nil if nothing is left of it.
    static func fileName(_ given: String) -> String? {
        let last = given.unicodeScalars.split { $0 == "/" || $0 == "\\" }.last.map { String($0) } ?? ""
        // Format characters can make "exe.pdf" of "fdp.exe".
        let visible = last.unicodeScalars.filter { ![.control, .format].contains($0.properties.generalCategory) }
        let name = String(visible).trimmingCharacters(in: CharacterSet(charactersIn: ". "))
        guard name.utf8.count > 200 else { return name.isEmpty ? nil : name }
        let ending = name.lastIndex(of: ".").map { cut(String(name[$0...]), bytes: 16) } ?? ""
        return cut(name, bytes: 184) + ending
    }

    /// The beginning of a text, without splitting a code point.
    static func cut(_ text: String, bytes limit: Int) -> String {
        guard text.utf8.count > limit else { return text }
        var end = text.utf8.index(text.startIndex, offsetBy: limit)
        while UTF8.isContinuation(text.utf8[end]) { end = text.utf8.index(before: end) }
        return String(decoding: text.utf8[..<end], as: UTF8.self)
    }
}
