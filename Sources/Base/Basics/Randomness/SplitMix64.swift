/// A small seeded generator that gives the same sequence on every machine (Steele, Lea and Flood, 2014).
package struct SplitMix64: RandomNumberGenerator, Sendable {
    private var state: UInt64

    package init(seed: UInt64) { self.state = seed }

    package mutating func next() -> UInt64 {
        self.state &+= 0x9E37_79B9_7F4A_7C15
        var mixed = self.state
        mixed = (mixed ^ (mixed >> 30)) &* 0xBF58_476D_1CE4_E5B9
        mixed = (mixed ^ (mixed >> 27)) &* 0x94D0_49BB_1331_11EB
        return mixed ^ (mixed >> 31)
    }

    /// A number in `0..<bound`; `bound` is at least 1.
    package mutating func next(below bound: Int) -> Int { Int(self.next() % UInt64(bound)) }

    /// A number in `0..<bound`; `bound` is at least 1.
    package mutating func next(below bound: UInt64) -> UInt64 { self.next() % bound }

    /// A number in `0..<1`.
    package mutating func fraction() -> Double { Double(self.next() >> 11) / Double(1 << 53) }

    /// True with the given probability in percent.
    package mutating func chance(_ percent: Int) -> Bool { self.next(below: 100) < percent }
}
