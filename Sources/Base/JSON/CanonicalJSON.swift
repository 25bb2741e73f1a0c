/// One canonical text per value, so that values can be compared as bytes: no white space, no unnecessary escapes, and
/// one spelling per number (`1.50`, `15e-1` and `1.5` are `1.5`, `-0` is `0`).
///
/// Members keep their original order, because users see them again. Use `sorted` to compare objects. Variables also
/// keep the point of a whole number (`textKeepingPoints`), so they are compared by `areEqual`.
package enum CanonicalJSON {
    /// The canonical text of one value. Builds no tree, because a client's variables may be large.
    /// - Parameter bytes: valid JSON, which is not checked again.
    package static func text(_ bytes: ArraySlice<UInt8>) -> [UInt8] { self.text(bytes, spelling: self.number) }

    /// The same, but a whole number that was written with a fraction or an exponent ends in `.0`. Clients choose a
    /// number's type by its point.
    package static func textKeepingPoints(_ bytes: ArraySlice<UInt8>) -> [UInt8] {
        self.text(bytes) { written in
            let number = self.number(written)
            return self.isPlainInteger(number) && !self.isPlainInteger(written) ? number + ".0" : number
        }
    }

    /// Whether a number has neither a fraction nor an exponent.
    package static func isPlainInteger(_ number: String) -> Bool {
        !number.isEmpty && number.utf8.allSatisfy { self.isDigit($0) || $0 == UInt8(ascii: "-") }
    }

    /// Whether two texts that are canonical, apart from kept points, are the same without those.
    package static func areEqual(_ left: [UInt8], _ right: [UInt8]) -> Bool {
        if left == right { return true }
        var common = 0
        while common < min(left.count, right.count), left[common] == right[common] { common += 1 }
        let point = UInt8(ascii: ".")
        guard left[common...].first == point || right[common...].first == point else { return false }
        return self.text(left[...]) == self.text(right[...])
    }

    /// The canonical text, with other spellings for numbers. `spelling` must leave plain integers as they are.
    package static func text(_ bytes: ArraySlice<UInt8>, spelling: (String) -> String) -> [UInt8] {
        if self.isCanonical(bytes) { return Array(bytes) }
        var output: [UInt8] = []
        output.reserveCapacity(bytes.count)
        var position = bytes.startIndex
        while position < bytes.endIndex {
            let byte = bytes[position]
            switch byte {
            case 0x20, 0x0A, 0x0D, 0x09: position += 1
            case UInt8(ascii: "\""):
                let end = self.endOfString(bytes, from: position)
                self.append(string: bytes[position..<end], to: &output)
                position = end
            case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"):
                let end = bytes[position...].firstIndex { !self.isInNumber($0) } ?? bytes.endIndex
                output += spelling(String(decoding: bytes[position..<end], as: UTF8.self)).utf8
                position = end
            default:
                output.append(byte)
                position += 1
            }
        }
        return output
    }

    private static func endOfString(_ bytes: ArraySlice<UInt8>, from start: Int) -> Int {
        var position = start + 1
        while position < bytes.endIndex, bytes[position] != UInt8(ascii: "\"") {
            position += bytes[position] == UInt8(ascii: "\\") ? 2 : 1
        }
        return min(position + 1, bytes.endIndex)
    }

    /// - Parameter string: with its quotes.
    private static func append(string: ArraySlice<UInt8>, to output: inout [UInt8]) {
        guard string.contains(UInt8(ascii: "\\")), let value = try? JSONParser.parse(Array(string), limits: self.limits)
        else {
            output += string
            return
        }
        output += value.serialized()
    }

    private static func isInNumber(_ byte: UInt8) -> Bool {
        self.isDigit(byte) || "+-.eE".utf8.contains(byte)
    }

    /// The canonical text of one value; nil for invalid JSON.
    package static func checkedText(_ bytes: [UInt8]) -> [UInt8]? {
        guard (try? JSONScanner.validate(bytes, limits: self.limits)) != nil else { return nil }
        return self.text(bytes[...])
    }

    /// The canonical text with every object's members sorted by their keys' bytes, so that equal values have equal
    /// texts. Invalid JSON is returned unchanged.
    package static func sorted(_ bytes: [UInt8]) -> [UInt8] {
        guard let value = try? JSONParser.parse(bytes, limits: self.limits) else { return bytes }
        var writer = JSONWriter()
        self.writeSorted(value, to: &writer)
        return writer.bytes
    }

    /// The canonical text of a number of JSON's grammar.
    package static func number(_ text: String) -> String {
        if self.isCanonical(Array(text.utf8)[...]) { return text }
        return CanonicalNumber(text).description
    }

    private static let limits = JSONLimits(depth: JSONLimits.deepest)

    private static func writeSorted(_ value: JSONValue, to writer: inout JSONWriter) {
        switch value {
        case .null: writer.null()
        case .bool(let flag): writer.bool(flag)
        case .number(let number): writer.raw(self.number(number.text).utf8)
        case .string(let text): writer.string(text)
        case .array(let elements):
            writer.beginArray()
            for element in elements { self.writeSorted(element, to: &writer) }
            writer.endArray()
        case .object(let object):
            writer.beginObject()
            for member in object.members.sorted(by: { $0.key.utf8.lexicographicallyPrecedes($1.key.utf8) }) {
                writer.key(member.key)
                self.writeSorted(member.value, to: &writer)
            }
            writer.endObject()
        }
    }

    /// A fast, conservative check that valid JSON is already canonical, as most generated JSON is.
    private static func isCanonical(_ bytes: ArraySlice<UInt8>) -> Bool {
        var isInString = false
        var previous: UInt8 = 0
        for byte in bytes {
            switch byte {
            case UInt8(ascii: "\""): isInString.toggle()
            // The escape might be unnecessary.
            case UInt8(ascii: "\\"): return false
            case _ where isInString: break
            case 0x20, 0x0A, 0x0D, 0x09, UInt8(ascii: "."), UInt8(ascii: "E"): return false
            case UInt8(ascii: "e") where self.isDigit(previous): return false
            case UInt8(ascii: "0") where previous == UInt8(ascii: "-"): return false
            default: break
            }
            previous = byte
        }
        return true
    }

    private static func isDigit(_ byte: UInt8) -> Bool { byte >= UInt8(ascii: "0") && byte <= UInt8(ascii: "9") }
}

/// A number as its digits, without leading or trailing zeros, and the position of the decimal point.
private struct CanonicalNumber: CustomStringConvertible {
    private var isNegative = false
    private var digits: [UInt8] = []
    /// How many of the digits stand before the point; beyond either end there are zeros.
    private var point = 0

    /// - Parameter text: of JSON's grammar.
    init(_ text: String) {
        var isFraction = false
        var bytes = text.utf8[...]
        while let byte = bytes.popFirst() {
            switch byte {
            case UInt8(ascii: "-"): self.isNegative = true
            case UInt8(ascii: "."): isFraction = true
            case UInt8(ascii: "e"), UInt8(ascii: "E"):
                self.point += Self.exponent(bytes)
                bytes = bytes[bytes.endIndex...]
            default:
                if !isFraction { self.point += 1 }
                self.digits.append(byte)
            }
        }
        let leading = self.digits.prefix { $0 == UInt8(ascii: "0") }.count
        self.digits.removeFirst(leading)
        self.point -= leading
        while self.digits.last == UInt8(ascii: "0") { self.digits.removeLast() }
    }

    /// Clamped to avoid overflow; numbers beyond the limit differ only by their digits.
    private static func exponent(_ text: Substring.UTF8View) -> Int {
        var value = 0
        for byte in text where byte >= UInt8(ascii: "0") {
            value = min(value * 10 + Int(byte - UInt8(ascii: "0")), 1_000_000_000)
        }
        return text.first == UInt8(ascii: "-") ? -value : value
    }

    /// Plain notation for up to 34 digits before the point and six zeros after it, else an exponent.
    var description: String {
        guard !self.digits.isEmpty else { return "0" }
        var text = self.isNegative ? "-" : ""
        let count = self.digits.count
        func part(_ range: Range<Int>) -> String { String(decoding: self.digits[range], as: UTF8.self) }
        func zeros(_ count: Int) -> String { String(repeating: "0", count: count) }
        if self.point > 34 && count < self.point || self.point < -5 {
            text += part(0..<1)
            if count > 1 { text += "." + part(1..<count) }
            return text + "e\(self.point - 1)"
        }
        if self.point <= 0 { return text + "0." + zeros(-self.point) + part(0..<count) }
        if self.point >= count { return text + part(0..<count) + zeros(self.point - count) }
        return text + part(0..<self.point) + "." + part(self.point..<count)
    }
}
