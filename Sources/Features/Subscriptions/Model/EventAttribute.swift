/// The types of attributes in CloudEvents 1.0.
package enum EventAttribute {
    /// A String: without control characters and noncharacters.
    package static func isText(_ text: String) -> Bool {
        text.unicodeScalars.allSatisfy { scalar in
            let value = scalar.value
            return value >= 0x20 && !(0x7F...0x9F).contains(value) && !scalar.properties.isNoncharacterCodePoint
        }
    }

    /// By RFC 3986, section 4.1. Of an address in brackets, only the characters are checked.
    static func isURIReference(_ text: String) -> Bool {
        var rest = Array(text.utf8)[...]
        func take(until stops: String) -> ArraySlice<UInt8> {
            let part = rest.prefix { !stops.utf8.contains($0) }
            rest = rest.dropFirst(part.count)
            return part
        }
        if rest.first(where: ":/?#".utf8.contains) == UInt8(ascii: ":") {
            let scheme = take(until: ":")
            guard scheme.first.map(isLetter) == true,
                scheme.allSatisfy({ isLetter($0) || "0123456789+-.".utf8.contains($0) })
            else { return false }
            rest = rest.dropFirst()
        }
        if rest.starts(with: "//".utf8) {
            rest = rest.dropFirst(2)
            guard isPart(take(until: "/?#"), allowing: "[]") else { return false }
        }
        return isPart(take(until: "#"), allowing: "/?") && isPart(rest.dropFirst(), allowing: "/?")
    }

    private static func isLetter(_ byte: UInt8) -> Bool { (97...122).contains(byte | 0x20) }

    private static func isPart(_ bytes: ArraySlice<UInt8>, allowing others: String) -> Bool {
        bytes.indices.allSatisfy { place in
            let byte = bytes[place]
            guard byte == UInt8(ascii: "%") else {
                return isLetter(byte) || "0123456789-._~!$&'()*+,;=:@".utf8.contains(byte) || others.utf8.contains(byte)
            }
            return bytes[place...].dropFirst().prefix(2).count(where: "0123456789abcdefABCDEF".utf8.contains) == 2
        }
    }
}
