/// The latest values of one figure, in a fixed amount of memory. Each interval of time is a slot, counted from zero.
package struct FigureRing: Sendable {
    /// How the values of several slots become one point of a chart.
    package enum Summary: Sendable {
        case mean
        case highest
        case lowest
    }

    /// NaN where nothing was measured.
    private var values: [Double]
    private var newest = -1

    package init(capacity: Int) { values = Array(repeating: .nan, count: capacity) }

    /// Slots that were skipped have no value. One that is not newer than the last is ignored.
    package mutating func record(_ value: Double?, in slot: Int) {
        guard slot > newest else { return }
        for skipped in max(newest + 1, slot - values.count)..<slot { values[skipped % values.count] = .nan }
        values[slot % values.count] = value ?? .nan
        newest = slot
    }

    /// One point for every `width` slots; nil where none of them has a value.
    package func points(of slots: Range<Int>, width: Int, _ summary: Summary) -> [Double?] {
        let kept = max(0, newest + 1 - values.count)..<(newest + 1)
        return stride(from: slots.lowerBound, to: slots.upperBound, by: width).map { first -> Double? in
            let own = (first..<min(first + width, slots.upperBound)).clamped(to: kept)
            let known = own.map { values[$0 % values.count] }.filter { !$0.isNaN }
            switch summary {
            case .mean: return known.isEmpty ? nil : known.reduce(0, +) / Double(known.count)
            case .highest: return known.max()
            case .lowest: return known.min()
            }
        }
    }
}
