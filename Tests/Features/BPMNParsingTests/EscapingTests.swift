import BPMNParsing
import BuiltInJobs
import Bundles
import FEEL
import Foundation
import JSON
import JobKit
import Testing

/// Values that templates place in URLs and shell scripts.
@Suite struct EscapingTests {
    private struct Scope: FEELScope {
        let text: String

        func value(of name: String) -> FEELValue? { name == "v" ? .string(self.text) : nil }
    }

    private func compile(_ step: String) throws -> CompiledBundle {
        let file = Array("name: a\ninputs: {v: string}\nsteps:\n  - \(step)".utf8)
        return try CompiledBundle.compile(file, fileName: "a.bundle.yaml", jobs: BuiltInJobs.declarations)
    }

    /// The arguments that the step's job gets.
    private func arguments(_ step: String, v: String) throws -> JSONValue {
        let model = String(decoding: try self.compile(step).model, as: UTF8.self)
        let line = try #require(model.components(separatedBy: "\n").first { $0.contains(#"target="with""#) })
        var source = line.components(separatedBy: "source=\"=")[1].components(separatedBy: "\"")[0]
        for (entity, text) in [("quot", "\""), ("apos", "'"), ("lt", "<"), ("gt", ">"), ("amp", "&")] {
            source = source.replacingOccurrences(of: "&\(entity);", with: text)
        }
        let result = try FEELExpression("to json(\(source))")
            .evaluate(Scope(text: v), environment: FEELEnvironment(nowEpochMilliseconds: 0))
        guard case .string(let text) = result.value else { return .null }
        return try JSONParser.parse(text)
    }

    private func output(_ words: [String], v: String) async throws -> String? {
        let list = String(decoding: JSONValue.array(words.map { .string($0) }).serialized(), as: UTF8.self)
        let with = try self.arguments("shell: \(list)", v: v)
        var allowances = Allowances()
        allowances.commands = ["/bin/sh"]
        let attempt = Attempt(jobKey: "1", number: 1, idempotencyKey: "1/1", leaseEnd: .max)
        let result = try await BuiltInJobs.with(allowances) { try await $0.perform("shell", with: with, attempt) }
        return result.objectValue?["output"]?.stringValue
    }

    @Test(arguments: [
        "printf %s ${{ v }}", #"printf %s "${{ v }}""#, "printf %s '${{ v }}'",
        #"printf %s "$(printf %s ${{ v }})""#, #"printf %s "`printf %s '${{ v }}'`""#,
        "# it's ${{ v }}\nprintf %s ${{ v }}", "cat <<END\n${{ v }}\nEND", "cat <<'END'\n${{ v }}\nEND",
        ": <<END\nit's\nEND\nprintf %s ${{ v }}", #"f() { printf %s ${{ v }}; }; : \' $((1 << (2))); f other"#,
    ])
    func `a value behind sh -c stays text, however it is quoted`(script: String) async throws {
        for value in ["Tea", "", "it's  \"$((6 * 7))\" `echo a`; echo * \\ $HOME\nü"] {
            #expect(try await self.output(["/bin/sh", "-c", script], v: value) == value)
        }
    }

    @Test func `a shell is found behind another program and its own options, and keeps its arguments`() async throws {
        let words = ["env", "-i", "/bin/bash", "-o", "pipefail", "-ec", "echo $# $1 ${{ v }}", "name", "${{ v }}!"]

        #expect(try await self.output(words, v: "a; echo b") == "1 a; echo b! a; echo b")
        #expect(try await self.output(["sh", "-c", "echo $((${{ v }} + 1))"], v: "41") == "42")
    }

    @Test(arguments: [
        ("shell: [bash, -c, 'echo $((${{ v }}))']", "a[1]"), ("http: http://shop/a/${{ v }}/b", ".."),
        ("shell: [bash, -c, '[[ ${{ v }} -gt 1 ]]']", "a[1]"),
        (#"shell: [bash, -c, '[[ 1 -eq "${{ v }}" ]]']"#, "a[1]"),
        (#"shell: [sh, -c, "cat <<'END'\n${{ v }}\nEND"]"#, "a\nEND\nb"),
    ])
    func `a value that cannot be escaped stops the run`(step: String, value: String) throws {
        _ = try self.arguments(step, v: "1")

        #expect(throws: FEELEvaluationError.self) { try self.arguments(step, v: value) }
    }

    @Test(arguments: [
        ("shell: =v", 1), ("shell: {script: '=\"echo \" + v'}", 1), ("shell: [sh, -c, =v]", 1),
        ("shell: [sh, -c, '${{ v }}']", 1), ("shell: [ssh, host, sh, -c, 'echo ${{ v }}']", 1),
        ("shell: [sh, -c, 'echo ${{ v }}']", 0), ("shell: [sh, run.sh, =v]", 0), ("shell: echo a", 0),
    ])
    func `a computed script is refused`(step: String, count: Int) throws {
        var messages: [String] = []
        do { _ = try self.compile(step) } catch let error as BPMNError { messages = error.findings.map(\.message) }

        #expect(messages.count == count && messages.allSatisfy { $0.hasPrefix("The script is computed") })
    }

    @Test(arguments: [
        ("http://shop/a/${{ v }}/b", "1/2?#%\\", "http://shop/a/1%2F2%3F%23%25%5C/b"),
        ("http://shop?a=${{ v }}&b=1", "x&y=+", "http://shop?a=x%26y%3D%2B&b=1"),
        ("${{ v }}", "http://shop/a?b=%20", "http://shop/a?b=%20"),
        ("${{ v }}/a/${{ v }}", "http://shop/v1", "http://shop/v1/a/http:%2F%2Fshop%2Fv1"),
        ("http://${{ v }}/a", "shop:80/v1", "http://shop:80/v1/a"),
        ("http://${{ v }}.shop/a", "other/", "http://other%2F.shop/a"),
    ])
    func `a value in a URL is encoded, unless it is the base`(url: String, value: String, expected: String) throws {
        for step in ["http: '\(url)'", "http: {url: '\(url)'}"] {
            #expect(try self.arguments(step, v: value).objectValue?["url"]?.stringValue == expected)
        }
    }

    @Test(arguments: [
        ("<a>${{ v }}</a>", "Müller & <Söhne>\r\n", "<a>Müller &amp; &lt;Söhne&gt;&#13;\n</a>"),
        (#"<a b="${{ v }}"/>"#, "\"\n", #"<a b="&quot;&#10;"/>"#),
        ("<a><![CDATA[${{ v }}]]></a>", "&]]>", "<a><![CDATA[&]]]]><![CDATA[>]]></a>"),
        (#"{"a": "${{ v }}", "b": ${{ to json(v) }} }"#, "\"", #"{"a": "\"", "b": "\"" }"#),
        ("<@ada> ${{ v }}", "&", "<@ada> &"), ("${{ v }}", "<a>&amp;</a>", "<a>&amp;</a>"),
    ])
    func `a value in a body of XML or JSON is escaped`(body: String, value: String, expected: String) throws {
        let with = try self.arguments("http: {url: 'http://shop', body: '\(body)'}", v: value)

        #expect(with.objectValue?["body"]?.stringValue == expected)
    }
}
