/// Exact arithmetic on the digits of numbers.
enum Numeral {
    /// Adds one to ASCII digits.
    ///
    /// - Returns: whether they have overflowed, and are all zeros now.
    static func increment(_ digits: inout [UInt8]) -> Bool {
        for place in digits.indices.reversed() {
            digits[place] = digits[place] == 57 ? 48 : digits[place] + 1
            if digits[place] != 48 { return false }
        }
        return true
    }

    /// Rounds half away from zero, as databases do.
    ///
    /// - Returns: nil if the text is no number, or needs no rounding.
    static func rounded(_ text: String, scale: Int) -> String? {
        guard let number = parts(of: text), number.scale > scale else { return nil }
        let excess = number.scale - scale
        var digits = repeatElement(48, count: max(0, number.scale + 1 - number.digits.count)) + number.digits
        let roundsUp = digits[digits.count - excess] >= 53
        digits.removeLast(excess)
        if roundsUp, increment(&digits) { digits.insert(49, at: 0) }
        return self.text(number.isNegative, digits, scale: scale)
    }

    /// Writes `1e-07` as `0.0000001`. Nil if the text is no number with an exponent.
    static func withoutExponent(_ text: String) -> String? {
        guard text.utf8.contains(where: { $0 | 0x20 == UInt8(ascii: "e") }),
            let (isNegative, given, scale) = parts(of: text)
        else { return nil }
        var digits = Array((given + repeatElement(48, count: max(0, -scale))).drop { $0 == 48 })
        digits.insert(contentsOf: repeatElement(48, count: max(0, max(0, scale) + 1 - digits.count)), at: 0)
        return self.text(isNegative, digits, scale: scale)
    }

    /// `scale` says how many of the digits follow the point. It is negative if zeros are left out before it.
    private static func parts(of text: String) -> (isNegative: Bool, digits: [UInt8], scale: Int)? {
        let isNegative = text.utf8.first == UInt8(ascii: "-")
        let unsigned = text.utf8.dropFirst(isNegative ? 1 : 0)
        let mantissa = unsigned.prefix { $0 | 0x20 != UInt8(ascii: "e") }
        let power = String(decoding: unsigned.dropFirst(mantissa.count + 1), as: UTF8.self)
        let whole = mantissa.prefix { $0 != UInt8(ascii: ".") }
        let fraction = mantissa.dropFirst(whole.count + 1)
        let digits = Array(whole) + fraction
        guard let exponent = power.isEmpty ? 0 : Int16(power), !digits.isEmpty, digits.allSatisfy({ $0 &- 48 < 10 })
        else { return nil }
        return (isNegative, digits, fraction.count - Int(exponent))
    }

    private static func text(_ isNegative: Bool, _ digits: [UInt8], scale: Int) -> String {
        var characters = digits
        if scale > 0 { characters.insert(UInt8(ascii: "."), at: digits.count - scale) }
        return (isNegative && digits.contains { $0 != 48 } ? "-" : "") + String(decoding: characters, as: UTF8.self)
    }
}
