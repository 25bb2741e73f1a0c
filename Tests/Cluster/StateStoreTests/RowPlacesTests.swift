import Basics
import ProcessEngine
import Records
import Testing

@testable import StateStore

/// What finds rows in memory, by id and in an order, against plain collections.
@Suite struct RowPlacesTests {
    @Test(arguments: [1, 1_024, 1 << 51] as [Int64])
    func `ids are found where a dictionary finds them, whatever the step between them`(step: Int64) {
        var random = SplitMix64(seed: 1)
        var places = RowPlaces<Key>()
        var expected: [Key: Int] = [:]
        var free: [Int] = []
        for round in 0..<4_000 {
            if round == 2_000 { places.reserveCapacity(1_000) }
            let key = Key(Int64(random.next(below: 400)) * step)
            #expect(places[key] == expected[key])
            if let place = expected.removeValue(forKey: key) {
                places.remove(at: place)
                free.append(place)
            } else {
                let place = free.popLast() ?? expected.count
                places.insert(key, at: place)
                expected[key] = place
            }
        }
        #expect(places.count == expected.count)
        for (key, place) in expected { #expect(places[key] == place) }
    }

    @Test func `places stay in their order while pieces fill, split and go`() {
        var random = SplitMix64(seed: 2)
        var ordered = OrderedPlaces()
        var expected: Set<Int> = []
        for number in 0..<300 {
            ordered.insert(Self.key(2 * number), place: 2 * number)
            expected.insert(2 * number)
        }
        for _ in 0..<60 {
            let first = random.next(below: 700) as Int
            let isRemoving = random.next(below: 2) == 0
            for number in first..<(first + 100) {
                if isRemoving {
                    ordered.remove(Self.key(number))
                    expected.remove(number)
                } else if expected.insert(number).inserted {
                    ordered.insert(Self.key(number), place: number)
                }
            }
            let low = random.next(below: 700) as Int
            var found: [Int] = []
            ordered.visitPlaces(in: Self.key(low)...Self.key(low + 200)) { found.append($0) }
            let wanted = (low...(low + 200)).filter { expected.contains($0) }
            #expect(found == wanted)
        }
    }

    private static func key(_ number: Int) -> IndexKey {
        var writer = IndexKeyWriter()
        writer.write(Int64(number), isDescending: false)
        return writer.key
    }
}
