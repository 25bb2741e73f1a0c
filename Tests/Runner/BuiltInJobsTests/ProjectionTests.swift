import Basics
import JSON
import JobKit
import JobSchema
import Testing

/// A `map` whose cells are copied gives the same as one that FEEL evaluates whole.
@Suite struct ProjectionTests {
    private static let values = [
        "1", "10", "1.50", "0.00000001", "-0", "1e3", "12345678901234567890123456789012345678", "100000000", "null",
        "true", #""007""#, #""""#, "[1.0]", #"{"x":2.50}"#,
    ]
    private static let sources = ["a", "b", "c", "A", "rate", "index", "row", "[a, b]", "a = 1", "c.x", "string(b)"]

    @Test func `seeded maps give the same rows and failures either way`() async throws {
        try await Workbench.with { bench async throws in
            var random = SplitMix64(seed: 1)
            func any(_ choices: [String]) -> String { choices[Int(random.next() % UInt64(choices.count))] }
            var written: Int64 = 0
            for _ in 0..<100 {
                let rows = (0..<6).map { _ in
                    let members = any(["abc", "abc", "cba", "ab"]).map { "\"\($0)\":\(any(Self.values))" }
                    return "{\(members.joined(separator: ","))}"
                }
                let entries = any(["abc", "bad", "dc", "xyz", "xx"]).map { "\($0): \(any(Self.sources))" }
                let map = "{\(entries.joined(separator: ", "))}"
                let with =
                    #"{"from":{"rows":[\#(rows.joined(separator: ","))]},"variables":{"rate":2},"onError":"skip""#

                func run(_ rule: String) async throws -> (result: JSONObject?, doubts: Int) {
                    let policy = WarningPolicy(isStrict: false)
                    let attempt = Attempt(
                        jobKey: "7",
                        number: 1,
                        idempotencyKey: "5/6",
                        warningPolicy: policy,
                        leaseEnd: .max
                    )
                    let result = try await bench.run("transform", with + rule, attempt).objectValue
                    return (result, attempt.wholeLog().map(\.text).joined().ranges(of: "Accepted: ").count)
                }

                let (copied, doubts) = try await run(#","map":"\#(map)"}"#)
                let whole = try await run(#","flatMap":"[\#(map)]"}"#)

                #expect(copied?["rows"]?.compact == whole.result?["rows"]?.compact, "\(map)")
                #expect(doubts == whole.doubts, "\(map)")
                written += copied?["written"]?.int64Value ?? 0
            }
            #expect(written > 200)
        }
    }
}
