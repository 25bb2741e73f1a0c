/// Escapes text for XML and HTML.
package enum XMLText {
    /// Whether XML 1.0 has a way to write a character.
    package static func canHold(_ scalar: Unicode.Scalar) -> Bool {
        scalar.value >= 0x20 ? scalar.value != 0xFFFE && scalar.value != 0xFFFF : [9, 10, 13].contains(scalar.value)
    }

    /// What must be written for a byte; nil if it stands for itself. Readers would normalise unescaped white space.
    package static func entity(for byte: UInt8, inAttribute: Bool) -> String? {
        switch Unicode.Scalar(byte) {
        case "&": "&amp;"
        case "<": "&lt;"
        case ">": "&gt;"
        case "\r": "&#13;"
        case "\"" where inAttribute: "&quot;"
        case "\n" where inAttribute: "&#10;"
        case "\t" where inAttribute: "&#9;"
        default: nil
        }
    }

    /// Safe as content and in a double-quoted attribute. A character that XML cannot hold becomes U+FFFD.
    package static func escaped(_ text: String) -> String {
        var result = ""
        for scalar in text.unicodeScalars {
            if scalar.isASCII, let entity = entity(for: UInt8(scalar.value), inAttribute: true) {
                result += entity
            } else {
                result.unicodeScalars.append(canHold(scalar) ? scalar : "\u{FFFD}")
            }
        }
        return result
    }

    /// Escapes only what could be read as markup, for HTML and the like. White space and control characters stay.
    package static func escapedMarkup(_ text: String, quotes: Bool = true) -> String {
        var result = ""
        for scalar in text.unicodeScalars {
            switch scalar {
            case "&", "<", ">", "\"": result += entity(for: UInt8(scalar.value), inAttribute: quotes) ?? "\""
            case "'" where quotes: result += "&#39;"
            default: result.unicodeScalars.append(scalar)
            }
        }
        return result
    }
}
