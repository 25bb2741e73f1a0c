import Basics
import CommandParsing
import Testing

@Suite struct FuzzTests {
    private static let pieces = """
        order stock list rm export help self-test tea 0 1 fast - -- --- = -g -q -n -h -gq -5 --count --note --speed \
        --url --gift --no-use-proxy --max-http-offset --shelf --batch --prices --version --help-hidden \
        --generate-completion-script --complete-words 99999999999999999999 é \u{301} 😀 \n \0
        """.words + [""]

    private func word(_ random: inout SplitMix64) -> String {
        (0..<(Int.random(in: 0..<4, using: &random) == 0 ? 3 : 1))
            .compactMap { _ in Self.pieces.randomElement(using: &random) }.joined()
    }

    @Test func `any words give a command, a text or an error of usage`() {
        var codes: Set<ExitCode?> = []
        for seed: UInt64 in 0..<2_000 {
            var random = SplitMix64(seed: seed)
            let start = [[], ["order"], ["stock"], ["stock", "rm"], ["--complete-words"]].randomElement(using: &random)
            let words = (start ?? []) + (0..<Int.random(in: 0...5, using: &random)).map { _ in word(&random) }

            let ending = Shop.ending(words)

            #expect(ending?.message.isEmpty != true, "\(words)")
            codes.insert(ending?.code)
        }
        #expect(codes == [nil, .success, .validationFailure])
    }

    @Test func `values come back as they were written, in any order and spelling`() throws {
        for seed: UInt64 in 0..<500 {
            var random = SplitMix64(seed: seed)
            let article = word(&random)
            let note = word(&random)
            let count = Int.random(in: 1...9, using: &random)
            let isGift = Bool.random(using: &random)
            func spelled(_ name: String, _ value: String) -> [String] {
                value.utf8.first == UInt8(ascii: "-") || Bool.random(using: &random)
                    ? ["\(name)=\(value)"] : [name, value]
            }
            let needsDashes = article.utf8.first == UInt8(ascii: "-")
            let parts = [
                spelled(seed % 2 == 0 ? "-n" : "--note", note), spelled("--count", "\(count)"), isGift ? ["-g"] : [],
                needsDashes ? [] : [article],
            ]
            let words = ["order"] + parts.shuffled(using: &random).joined() + (needsDashes ? ["--", article] : [])

            let order = try #require(try Shop.parseAsRoot(words) as? Order)

            #expect(order.article == article && order.note == note, "\(words)")
            #expect(order.count == count && order.gift == isGift, "\(words)")
        }
    }
}
