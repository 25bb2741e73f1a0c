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
        let isNegative = text.utf8.first == UInt8(ascii: "-")
        let unsigned = text.utf8.dropFirst(isNegative ? 1 : 0)
        let mantissa = unsigned.prefix { $0 | 0x20 != UInt8(ascii: "e") }
        let power = String(decoding: unsigned.dropFirst(mantissa.count + 1), as: UTF8.self)
        let whole = mantissa.prefix { $0 != UInt8(ascii: ".") }
        let fraction = mantissa.dropFirst(whole.count + 1)
        var digits = Array(whole) + fraction
        guard let exponent = power.isEmpty ? 0 : Int16(power), !digits.isEmpty, digits.allSatisfy({ $0 &- 48 < 10 })
        else { return nil }
        let excess = fraction.count - Int(exponent) - scale
        guard excess > 0 else { return nil }
        digits.insert(contentsOf: repeatElement(48, count: max(0, excess + scale + 1 - digits.count)), at: 0)
        let roundsUp = digits[digits.count - excess] >= 53
        digits.removeLast(excess)
        if roundsUp, increment(&digits) { digits.insert(49, at: 0) }
        let sign = isNegative && digits.contains { $0 != 48 } ? "-" : ""
        if scale > 0 { digits.insert(UInt8(ascii: "."), at: digits.count - scale) }
        return sign + String(decoding: digits, as: UTF8.self)
    }
}
