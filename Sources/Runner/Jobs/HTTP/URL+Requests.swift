import Basics
import Foundation

extension URL {
    /// Encodes the characters that a path or query may not contain, and keeps what is already encoded. Foundation
    /// would encode such a mixture twice.
    init?(typed text: String, relativeTo base: URL? = nil) {
        let host = text.firstRange(of: "://").flatMap { text[..<$0.lowerBound].allSatisfy(\.isLetter) ? $0 : nil }
        let start = host.map { text.utf8[$0.upperBound...].prefix { !"/?#".utf8.contains($0) }.endIndex }
        let bytes = Array(text.utf8[(start ?? text.startIndex)...])
        var encoded = String(decoding: text.utf8[..<(start ?? text.startIndex)], as: UTF8.self)
        for (index, byte) in bytes.enumerated() {
            let character = Character(Unicode.Scalar(byte))
            let digits = bytes.dropFirst(index + 1).prefix(2).filter { Character(Unicode.Scalar($0)).isHexDigit }
            let isAlphanumeric = character.isASCII && (character.isLetter || character.isNumber)
            let isEscape = character == "%" && digits.count == 2
            if isAlphanumeric || isEscape || "-._~!$&'()*+,;=:@/?#".contains(character) {
                encoded.append(character)
            } else {
                encoded += PercentEncoding.escape(byte)
            }
        }
        self.init(string: encoded, relativeTo: base)
    }

    /// For logs: without the query, where keys often appear.
    var shown: String { String(absoluteString.prefix { $0 != "?" }) }

    /// With these parameters in place of those of the same names.
    func setting(_ parameters: [(name: String, value: String)]) -> URL {
        guard !parameters.isEmpty, var parts = URLComponents(url: self, resolvingAgainstBaseURL: true) else {
            return self
        }
        let added = parameters.map { URLQueryItem(name: $0.name.percentEncoded, value: $0.value.percentEncoded) }
        let kept = (parts.percentEncodedQueryItems ?? []).filter { old in !added.contains { $0.name == old.name } }
        parts.percentEncodedQueryItems = kept + added
        return parts.url ?? self
    }
}
