import Alarms
import Testing

@Suite struct FigureRingTests {
    @Test func `a ring has the latest values, and none for slots that were skipped`() {
        var ring = FigureRing(capacity: 8)
        var all: [Int: Double] = [:]
        for slot in [0, 1, 2, 5, 7, 8, 9, 12, 19, 20, 28, 29, 100, 101] {
            ring.record(Double(slot), in: slot)
            all[slot] = Double(slot)
            let expected: [Double?] = (0..<110).map { $0 > slot - 8 ? all[$0] : nil }

            #expect(ring.points(of: 0..<110, width: 1, .mean) == expected)
        }
    }

    @Test func `a point summarises the known values of its slots`() {
        var ring = FigureRing(capacity: 8)
        let values: [Double?] = [1, nil, 5, nil, nil, nil, 7]
        for (slot, value) in values.enumerated() { ring.record(value, in: slot) }

        #expect(ring.points(of: 0..<7, width: 3, .mean) == [3, nil, 7])
        #expect(ring.points(of: 0..<7, width: 3, .highest) == [5, nil, 7])
        #expect(ring.points(of: 0..<7, width: 3, .lowest) == [1, nil, 7])
    }
}
