import Glibc
package import Testing

/// How much a test does: enough to show a fault in `scripts/test`, and more in `scripts/test --long`.
package enum Tier {
    package static let isLong = getenv("THALWEG_LONG").map { String(cString: $0) } == "1"

    package static func cases<Case>(_ usual: [Case], long further: [Case]) -> [Case] {
        isLong ? usual + further : usual
    }

    /// The first `usual` seeds, or all of them in a long run.
    package static func seeds(_ usual: Int, of all: ClosedRange<UInt64>) -> [UInt64] {
        isLong ? Array(all) : Array(all.prefix(usual))
    }
}

extension Trait where Self == ConditionTrait {
    /// Marks a test or suite that only `scripts/test --long` runs. Its kind of fault must keep another test in CI.
    package static var long: Self { .enabled(if: Tier.isLong, "runs in scripts/test --long") }
}
