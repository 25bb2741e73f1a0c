import CommandLineClient
import JSON

extension JSONValue {
    func count(_ name: String) -> Int { member(name)?.integerValue ?? 0 }
    func items(_ name: String) -> [JSONValue] { member(name)?.arrayValue ?? [] }

    /// A member's milliseconds in their two largest units, like `2h5m`.
    func duration(_ name: String) -> String {
        let length = Int64(count(name))
        if (1_000..<60_000).contains(length) { return "\(Double((length + 50) / 100) / 10)s" }
        let steps: [(from: Int64, unit: Int64)] = [(86_400_000, 3_600_000), (3_600_000, 60_000), (60_000, 1_000)]
        let unit = steps.first { length >= $0.from }?.unit ?? 1
        return DurationArgument(milliseconds: (length + unit / 2) / unit * unit).description
    }

    /// Of a `ForecastAccuracy`.
    var accuracyLines: [String] {
        let share = (100 * count("withinRange") + count("forecasts") / 2) / max(1, count("forecasts"))
        return [
            "On \(TerminalText.counted(count("heldBack"), "held-back instance")) the forecast was off by "
                + "\(duration("error")) on "
                + "average, a plain average by \(duration("plainAverageError")).",
            "\(share) % of its ranges contained the true end; 80 % should.",
        ]
    }
}
