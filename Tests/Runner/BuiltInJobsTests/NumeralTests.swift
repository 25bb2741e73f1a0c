import Testing

@testable import Databases

struct NumeralTests {
    @Test(arguments: [
        ("100", "100", 0), ("100.00", "100", 0), ("0.0490", "0.049", 3), ("0.0", "0", 0), ("-0.00", "0", 0),
        ("007.50", "7.5", 1), (" +1.25 ", "1.25", 2), ("-.50", "-0.5", 1), ("3.", "3", 0), ("1e-7", "0.0000001", 7),
        ("1.50E+3", "1500", 0), ("NaN", "NaN", 0), ("1.2.3", "1.2.3", 0),
    ])
    func `equal numbers get one spelling`(given: String, shortest: String, places: Int) {
        #expect(Numeral.shortest(given) == shortest)
        #expect(Numeral.places(of: given, beyond: 0) ?? 0 == places)
        #expect(Numeral.places(of: given, beyond: places) == nil)
    }
}
