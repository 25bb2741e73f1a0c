import Basics

/// Follows the text of an HTML template far enough to tell how a value has to be escaped.
struct MarkupContext {
    private enum Place { case content, comment, styleTag, style }

    private var place = Place.content

    var isInStyle: Bool { place == .style }

    /// Takes the text between two tags.
    mutating func read(_ text: ArraySlice<UInt8>) {
        for index in text.indices {
            func finds(_ word: String) -> Bool {
                text[index...].starts(with: word.utf8) { ((65...90).contains($0) ? $0 + 32 : $0) == $1 }
            }
            switch place {
            case .content where finds("<!--"): place = .comment
            case .content where finds("<style"): place = .styleTag
            case .styleTag where finds(">"): place = .style
            case .comment where finds("-->"), .style where finds("</style"): place = .content
            default: break
            }
        }
    }

    /// Neither form has a bracket or a quotation mark, so a value stays text even if its place was misjudged.
    static func escaped(_ text: String, inStyle: Bool) -> String {
        guard inStyle else { return XMLText.escapedMarkup(text) }
        return text.unicodeScalars.map { scalar -> String in
            let isSpecial = scalar.value < 32 || "&<>\"'\\".unicodeScalars.contains(scalar)
            return isSpecial ? "\\\(String(scalar.value, radix: 16)) " : String(scalar)
        }.joined()
    }
}
