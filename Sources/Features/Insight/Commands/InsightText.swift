import CommandLineClient

extension Int64 {
    /// Milliseconds in their two largest units, like `2h5m`.
    var roughDuration: String {
        if (1_000..<60_000).contains(self) { return "\(Double((self + 50) / 100) / 10)s" }
        let steps: [(from: Int64, unit: Int64)] = [(86_400_000, 3_600_000), (3_600_000, 60_000), (60_000, 1_000)]
        let unit = steps.first { self >= $0.from }?.unit ?? 1
        return DurationArgument(milliseconds: (self + unit / 2) / unit * unit).description
    }
}

extension AccuracySummary {
    var lines: [String] {
        let share = (100 * self.withinRange + self.forecasts / 2) / max(1, self.forecasts)
        return [
            "On \(TerminalText.counted(self.heldBack, "held-back instance")) the forecast was off by "
                + "\(self.error.roughDuration) on average, a plain average by \(self.plainAverageError.roughDuration).",
            "\(share) % of its ranges contained the true end; 80 % should.",
        ]
    }
}
