/// Measurements that alternate in rounds, so that other activity on the machine affects all of them equally.
struct Rounds {
    /// In the order of their first turns.
    private var ids: [String] = []
    private var turns: [String: [Measurement]] = [:]

    /// Notes the next turn of the measurement with this id.
    mutating func add(_ turn: Measurement) {
        if self.turns[turn.id] == nil { self.ids.append(turn.id) }
        self.turns[turn.id, default: []].append(turn)
    }

    /// The turns of each measurement.
    var all: [[Measurement]] { self.ids.compactMap { self.turns[$0] } }

    /// The median turn of each measurement, with its details.
    var medians: [Measurement] { self.ids.compactMap { self.median($0) } }

    func median(_ id: String) -> Measurement? {
        guard let sorted = self.turns[id]?.sorted(by: { $0.value < $1.value }) else { return nil }
        return sorted[sorted.count / 2]
    }

    /// The median of the rounds' ratios of one measurement to another.
    /// - Throws: unless both have been measured, and `base` is above 0.
    func ratio(_ id: String, _ title: String, of other: String, to base: String, aim: Aim?) throws -> Measurement {
        let pairs = Array(zip(self.turns[other] ?? [], self.turns[base] ?? []))
        guard !pairs.isEmpty, pairs.allSatisfy({ $0.1.value > 0 }) else {
            throw BenchError("Expected values above 0 of '\(base)' to compare '\(other)' with, but got none")
        }
        let ratios = pairs.map { $0.0.value / $0.1.value }
        var ratio = Measurement(id: id, title: title, medianOf: ratios, unit: .ratio)
        if ratios.count == 1 { ratio.details = [] }
        ratio.aim = aim
        return ratio
    }
}
