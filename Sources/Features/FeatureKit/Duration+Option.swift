extension Duration {
    /// Reads the value of an option, like `90s`, `15m`, `12h`, `30d` or `1y`. A year has 365 days.
    package init?(option text: String) {
        let units: [Character: Int64] = ["s": 1, "m": 60, "h": 3_600, "d": 86_400, "y": 365 * 86_400]
        guard let seconds = text.last.flatMap({ units[$0] }), let number = Int64(text.dropLast()),
            (1...100_000_000).contains(number), number * seconds <= 100_000_000 * 86_400
        else { return nil }
        self = .seconds(number * seconds)
    }
}
