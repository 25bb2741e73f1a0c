import CommandParsing
import Testing

@Suite struct CompletionTests {
    @Test(
        arguments: [
            ("", "words order stock export help"), ("stock r", "words list remove"),
            ("help stock ", "words list remove"), ("order tea --speed ", "words slow fast"),
            ("order --speed=f", "words slow fast"), ("order tea --count ", "words"), ("order ", "words"),
            ("export ", "directories"), ("export --prices ", "files csv"), ("export --prices p ", "directories"),
            ("export -- -", "directories"), ("export . ", "words --prices --version -h --help"),
            ("stock --shelf 1 --version 2 --", "words --shelf -h --help"),
            (
                "order -g --count=1 --url a -q --",
                "words --speed --note -n --use-proxy --no-use-proxy --version -h --help"
            ),
        ])
    func `the program says what may come next`(line: String, expected: String) throws {
        let words = line.split(separator: " ", omittingEmptySubsequences: false).map(String.init)
        let answer = try #require(Shop.ending(["--complete-words"] + words)).message

        #expect(answer.split(separator: "\n").map { String($0.prefix { $0 != "\t" }) } == expected.words)
    }

    @Test(arguments: ["bash", "zsh", "fish"]) func `each shell's script asks the program`(shell: String) {
        #expect(Shop.ending("--generate-completion-script \(shell)")?.message.contains("--complete-words") == true)
    }

    @Test func `an unknown shell is refused`() {
        #expect(Shop.ending("--generate-completion-script=csh")?.code == .validationFailure)
    }
}
