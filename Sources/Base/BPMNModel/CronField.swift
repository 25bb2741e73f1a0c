/// One field of a cron expression: which values it has, and what they are called.
struct CronField {
    let range: ClosedRange<Int>
    var names: [String] = []
    /// The value of the first name.
    var firstName = 0

    static let second = CronField(range: 0...59)
    static let minute = CronField(range: 0...59)
    static let hour = CronField(range: 0...23)
    static let dayOfMonth = CronField(range: 1...31)
    static let month = CronField(
        range: 1...12,
        names: ["JAN", "FEB", "MAR", "APR", "MAY", "JUN", "JUL", "AUG", "SEP", "OCT", "NOV", "DEC"],
        firstName: 1
    )
    /// 0 and 7 are Sunday.
    static let dayOfWeek = CronField(range: 0...7, names: ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"])

    /// The values of a list as a bit set; nil if the text is invalid.
    func bits(_ text: Substring) -> UInt64? {
        var bits: UInt64 = 0
        for item in text.split(separator: ",", omittingEmptySubsequences: false) {
            guard let values = self.bits(ofItem: item) else { return nil }
            bits |= values
        }
        return bits
    }

    /// The values of `*`, `n`, `n-m`, each with or without `/step`.
    func bits(ofItem item: Substring) -> UInt64? {
        let parts = item.split(separator: "/", omittingEmptySubsequences: false)
        guard (1...2).contains(parts.count) else { return nil }
        var step = 1
        if parts.count == 2 {
            guard let given = CronField.digits(parts[1]), (1...1_000).contains(given) else { return nil }
            step = given
        }
        guard let (low, high) = self.bounds(parts[0], isStepped: parts.count == 2) else { return nil }
        var bits: UInt64 = 0
        for value in stride(from: low, through: high, by: step) { bits |= 1 << UInt64(value) }
        return bits
    }

    private func bounds(_ text: Substring, isStepped: Bool) -> (low: Int, high: Int)? {
        if text == "*" { return (self.range.lowerBound, self.range.upperBound) }
        let bounds = text.split(separator: "-", omittingEmptySubsequences: false)
        guard bounds.count <= 2, let first = bounds.first.flatMap({ self.value($0) }) else { return nil }
        if bounds.count == 1 { return (first, isStepped ? self.range.upperBound : first) }
        guard var last = self.value(bounds[1]) else { return nil }
        var low = first
        if self.range.upperBound == 7 {
            // A week may begin or end with Sunday.
            if last == 0, low > 0, bounds[1].first?.isNumber == false { last = 7 }
            if low == 7, last < 7 { low = 0 }
        }
        return low <= last ? (low, last) : nil
    }

    /// A number or a name, whatever its case.
    func value(_ text: Substring) -> Int? {
        let value = self.names.firstIndex(of: text.uppercased()).map { $0 + self.firstName } ?? CronField.digits(text)
        return value.flatMap { self.range.contains($0) ? $0 : nil }
    }

    /// A number without sign.
    static func digits(_ text: Substring) -> Int? {
        text.utf8.allSatisfy { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) } ? Int(text) : nil
    }
}
