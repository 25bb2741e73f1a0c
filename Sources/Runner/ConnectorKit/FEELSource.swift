import FEEL

/// The text of a valid FEEL expression, cut into string literals and code. Comments are left out.
struct FEELSource {
    private var pieces: [(bytes: ArraySlice<UInt8>, isString: Bool)] = []

    init(_ text: String) {
        var rest = Array(text.utf8)[...]
        while let first = rest.first {
            var end = rest.startIndex + 1
            if first == UInt8(ascii: "\"") {
                while end < rest.endIndex, rest[end] != first { end += rest[end] == UInt8(ascii: "\\") ? 2 : 1 }
                end = min(end + 1, rest.endIndex)
                pieces.append((rest[..<end], true))
            } else if rest.starts(with: "//".utf8) || rest.starts(with: "/*".utf8) {
                let closing = rest.starts(with: "//".utf8) ? "\n" : "*/"
                end = rest.dropFirst(2).firstRange(of: Array(closing.utf8))?.upperBound ?? rest.endIndex
                pieces.append(([UInt8(ascii: " ")], false))
            } else {
                end = rest[end...].firstIndex { "\"/".utf8.contains($0) } ?? rest.endIndex
                pieces.append((rest[..<end], false))
            }
            rest = rest[end...]
        }
    }

    /// The values of its string literals.
    var strings: [String] { strings(notPassedTo: []) }

    /// The same without those in the arguments of these functions, unless they are compared there.
    func strings(notPassedTo functions: [String]) -> [String] {
        var strings: [String] = []
        var code: [UInt8] = []
        var isPassed: [Bool] = []
        for piece in pieces {
            for byte in piece.bytes where !piece.isString {
                if byte == UInt8(ascii: "(") { isPassed.append(functions.contains { Self.ends(code[...], with: $0) }) }
                if byte == UInt8(ascii: ")") { _ = isPassed.popLast() }
                code.append(byte)
            }
            guard piece.isString, isPassed.last != true || code.last(where: { $0 > 32 }) == UInt8(ascii: "="),
                case .string(let text)? = (try? FEELExpression(String(decoding: piece.bytes, as: UTF8.self)))?.constant
            else { continue }
            strings.append(text)
        }
        return strings
    }

    /// Whether this whole name is the last token.
    private static func ends(_ code: ArraySlice<UInt8>, with name: String) -> Bool {
        let before = code.reversed().drop { $0 <= 32 }
        guard before.starts(with: name.utf8.reversed()) else { return false }
        guard let next = before.dropFirst(name.utf8.count).first.map({ Character(Unicode.Scalar($0)) }) else {
            return true
        }
        return !next.isLetter && !next.isNumber && next != "_"
    }

    /// The expression with the arguments of these functions as one list. FEEL has no optional parameters.
    func listingArguments(of functions: [String]) -> String {
        var (output, isListed) = ([UInt8](), [Bool]())
        for piece in pieces {
            guard !piece.isString else {
                output += piece.bytes
                continue
            }
            for byte in piece.bytes {
                if byte == UInt8(ascii: "(") {
                    isListed.append(functions.contains { Self.ends(output[...], with: $0) })
                    output += (isListed.last == true ? "([" : "(").utf8
                } else if byte == UInt8(ascii: ")"), isListed.popLast() == true {
                    output += "])".utf8
                } else {
                    output.append(byte)
                }
            }
        }
        return String(decoding: output, as: UTF8.self)
    }
}
