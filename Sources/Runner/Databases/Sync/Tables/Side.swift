enum Side: String, Codable, CaseIterable {
    case source, target

    var other: Side { self == .source ? .target : .source }
}

/// One value for each side of a sync.
struct Sides<Value> {
    var source: Value
    var target: Value

    subscript(side: Side) -> Value {
        get { side == .source ? source : target }
        set { if side == .source { source = newValue } else { target = newValue } }
    }
}

extension Sides: Sendable where Value: Sendable {}
extension Sides: Equatable where Value: Equatable {}
extension Sides: Codable where Value: Codable {}

typealias Sessions = Sides<any DatabaseSession>

extension Array {
    func chunks(of size: Int) -> [[Element]] {
        stride(from: 0, to: count, by: size).map { Array(self[$0..<Swift.min($0 + size, count)]) }
    }
}
