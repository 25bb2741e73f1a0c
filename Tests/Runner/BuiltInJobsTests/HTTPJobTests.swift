import Foundation
import JSON
import ProcessKit
import Testing

@testable import BuiltInJobs
@testable import JobKit

/// Against `shop.py`.
@Suite(.timeLimit(.minutes(10))) struct HTTPJobTests {
    static func withShop(
        hosts: [String] = ["127.0.0.1"],
        certificateAndKey: [String] = [],
        authorities: [String] = [],
        _ body: (Workbench, _ url: String) async throws -> Void
    ) async throws {
        try await Workbench.with(hosts: hosts, authorities: authorities) { bench async throws in
            let (script, output) = (#filePath.replacing("HTTPJobTests.swift", with: "shop.py"), "\(bench.outside)/port")
            let shop = try ChildProcess(
                ["python3", script] + certificateAndKey,
                input: .pipe,
                output: .file(output),
                errors: "/dev/null"
            )
            defer { shop.kill() }
            let port = try await onOwnThread {
                waitFor(seconds: 60) { Files.text(output).flatMap { Int($0.dropLast()) } }
            }
            try await body(bench, "\(certificateAndKey.isEmpty ? "http" : "https")://127.0.0.1:\(try #require(port))")
        }
    }

    private static func bearer(_ url: String) -> String {
        #"{"type":"http","settings":{"url":"\#(url)/api","auth":"bearer"},"secrets":{"token":"s3cr3t-of-the-shop"}}"#
    }

    @Test func `a request carries its query, body, login and the same key in every attempt`() async throws {
        try await Self.withShop { bench, url async throws in
            for number in 1...2 {
                let attempt = try Workbench.attempt(number, connection: Self.bearer(url))

                let result = try await bench.run(
                    "http",
                    #"{"url":"echo?a=1","query":{"b":"x+&y"},"body":{"n":1}}"#,
                    attempt
                )

                let seen =
                    #"{"method":"POST","query":{"a":"1","b":"x+&y"},"body":"{\"n\":1}","key":"5/6","login":"Bearer ***"}"#
                #expect(result["body"].compact == seen)
                let note = "The result contained a credential, which was replaced by ***.\n"
                #expect(attempt.wholeLog().map(\.text).joined() == "POST \(url)/api/echo: 200\n" + note)
            }
        }
    }

    @Test func `HTTPS needs a certificate that is trusted, and that is for the host`() async throws {
        let folder = try Files.makeTemporaryFolder()
        defer { Files.removeTree(folder) }
        let files = ["\(folder)/certificate", "\(folder)/key"]
        let words = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=shop -addext "
        let command = (words + "subjectAltName=DNS:localhost").split(separator: " ").map(String.init)
        try await onOwnThread { _ = try CommandResult.require(command + ["-out", files[0], "-keyout", files[1]]) }
        func with(_ url: String, host: String) -> String {
            #"{"url":"\#(url.replacing("127.0.0.1", with: host))/a?b=c"}"#
        }

        try await Self.withShop(hosts: ["*"], certificateAndKey: files, authorities: [files[0]]) {
            bench,
            url async throws in
            #expect(try await bench.run("http", with(url, host: "localhost"))["body"]["query"].text("b") == "c")
            #expect(try await bench.failure("http", with(url, host: "127.0.0.1")).code == "NETWORK")
        }
        try await Self.withShop(hosts: ["*"], certificateAndKey: files) { bench, url async throws in
            let failure = try await bench.failure("http", with(url, host: "localhost"))
            #expect(failure.code == "NETWORK" && failure.text.contains("--trust"), "\(failure)")
        }
    }

    @Test func `the status says whether to try again, and Retry-After when`() async throws {
        try await Self.withShop { bench, url async throws in
            let busy = try await bench.failure("http", #"{"url":"\#(url)/api/status?is=429&wait=7"}"#)
            let down = try await bench.failure("http", #"{"url":"\#(url)/api/status?is=503"}"#)
            let missing = try await bench.failure("http", #"{"url":"\#(url)/api/status?is=404"}"#)
            let accepted = try await bench.run("http", #"{"url":"\#(url)/api/status?is=404","accept":[404]}"#)
            let closed = try await bench.run("http", #"{"url":"\#(url)/closed"}"#).text("body")
            let silent = try await bench.failure("http", #"{"url":"\#(closed)"}"#)

            #expect(busy.code == "HTTP_429" && !busy.isFinal && busy.backoff == .seconds(7))
            #expect(down.code == "HTTP_503" && (.seconds(3_400)...Duration.seconds(3_601)).contains(down.backoff))
            #expect(missing.isFinal && missing.text.hasSuffix(#"404: "sorry""#))
            #expect(accepted.integer("status") == 404)
            #expect(silent.code == "NETWORK" && !silent.isFinal)
        }
    }

    @Test func `pages are followed in four ways, into the result or a file`() async throws {
        try await Self.withShop { bench, url async throws in
            let start = #"{"url":"\#(url)/api/pages","paging":{"items":"data""#
            for way in [
                "", #","next":"more.url""#, #","next":"more.cursor","parameter":"page""#, #","parameter":"page""#,
            ] {
                #expect(try await bench.run("http", "\(start)\(way)}}")["body"].compact == "[1,2,3]", "\(way)")
            }

            let saved = try await bench.run("http", #"\#(start)},"saveTo":"all.jsonl"}"#)
            try await bench.run("http", #"{"url":"\#(url)/api/pages?page=4","saveTo":"one.json"}"#)

            #expect(saved.integer("count") == 3 && bench.text("all.jsonl") == "1\n2\n3\n")
            #expect(bench.text("one.json")?.hasPrefix(#"{"data": []"#) == true)
            #expect(try await bench.failure("http", #"\#(start),"maxPages":2}}"#).code == "TOO_LARGE")
        }
    }

    @Test func `a token is fetched once, renewed when it is refused, and never shown`() async throws {
        try await Self.withShop { bench, url async throws in
            let settings = #""url":"\#(url)/api","auth":"oauth2","tokenUrl":"\#(url)/token","clientId":"thalweg""#
            func attempt(_ secret: String) throws -> Attempt {
                try Workbench.attempt(
                    connection: #"{"type":"http","settings":{\#(settings)},"secrets":{"clientSecret":"\#(secret)"}}"#
                )
            }
            func guarded() async throws -> String {
                try await bench.run("http", #"{"url":"guarded"}"#, attempt("s3cr3t"))["body"].compact
            }

            let answers = [try await guarded(), try await guarded()]
            try await bench.run("http", #"{"url":"\#(url)/revoke"}"#)

            #expect(try await answers + [guarded()] == [1, 1, 3].map { #"[\#($0),"Bearer ***"]"# })
            let refusal = try await bench.failure("http", #"{"url":"guarded"}"#, attempt("wrong"))
            #expect(refusal.code == "LOGIN" && refusal.isFinal && refusal.text.contains("invalid_client"))
        }
    }

    @Test func `a redirect leads only to allowed hosts, and takes no login to another`() async throws {
        try await Self.withShop(hosts: ["127.0.0.1", "localhost"]) { bench, url async throws in
            func moved(to target: String) async throws -> JSONValue {
                let attempt = try Workbench.attempt(connection: Self.bearer(url))
                return try await bench.run("http", #"{"url":"moved","query":{"to":"\#(target)"}}"#, attempt)["body"][
                    "login"
                ]
            }

            #expect(try await moved(to: "echo") == .string("Bearer ***"))
            #expect(try await moved(to: url.replacing("127.0.0.1", with: "localhost")) == .null)
        }
        try await Self.withShop { bench, url async throws in
            let other = url.replacing("127.0.0.1", with: "localhost")
            #expect(try await bench.failure("http", #"{"url":"\#(url)/api/moved?to=\#(other)"}"#).code == "NOT_ALLOWED")
        }
    }

    @Test(
        arguments: [
            #""url":"http://other/""#, #""url":"../admin""#, #""url":"a/%2e%2E/%2e%2e/admin""#,
            #""headers":{"Host":"other"}"#, #""headers":{"A":"b\r\nC: d"}"#, #""method":"CONNECT""#,
        ])
    func `a job cannot take a connection's login elsewhere`(member: String) async throws {
        try await Self.withShop(hosts: ["*"]) { bench, url async throws in
            let attempt = try Workbench.attempt(connection: Self.bearer(url))
            let with = "{\(member)}".replacing("http://other", with: url.replacing("127.0.0.1", with: "localhost"))

            #expect(try await bench.failure("http", with, attempt).code == "INVALID")
        }
    }

    @Test(
        arguments: [
            ("https://API.example.com/a", true), ("http://shop:8443", true), ("http://[::1]:80", true),
            ("http://shop", false),
            ("https://example.com", false), ("https://badexample.com", false),
            ("https://a.example.com.evil.org", false),
            ("https://a.example.com@evil.org", false), ("https://evil.org%2f.example.com", false),
            ("http+unix://a.example.com", false), ("file:///etc/passwd", false),
        ])
    func `hosts go by their whole names`(address: String, isAllowed: Bool) {
        let hosts = AllowedHosts(["*.example.com", "shop:8443", "[::1]"])

        #expect((URL(string: address).flatMap { try? hosts.check($0) } != nil) == isAllowed)
    }

    @Test func `OData pages are followed, and names may contain dots`() async throws {
        try await Self.withShop { bench, url async throws in
            let start = #"{"url":"\#(url)/api/odata","paging":{"items":"a.b.value""#
            for way in ["", #","next":"@odata.nextLink""#] {
                #expect(
                    try await bench.run("http", "\(start)\(way)}}")["body"].compact == #"[null,"a/b eq 1","a/b eq 1"]"#
                )
            }
            #expect(try await bench.failure("http", #"\#(start),"next":"a.b"}}"#).code == "BAD_ANSWER")
        }
    }

    @Test func `a URL may mix encoded and plain characters`() async throws {
        try await Self.withShop { bench, url async throws in
            let result = try await bench.run("http", #"{"url":"\#(url)/a%2Fb ü?q=1%262 ü[5%]"}"#)

            #expect(result["body"]["query"].text("q") == "1&2 ü[5%]")
            #expect(URL(typed: "http://[::1]:80/a%2Fb ü")?.absoluteString == "http://[::1]:80/a%2Fb%20%C3%BC")
        }
    }

    @Test func `a compressed response is decompressed, up to a limit`() async throws {
        try await Self.withShop { bench, url async throws in
            func with(_ way: String, _ more: String = "") -> String {
                #"{"url":"\#(url)/api/compressed?as=\#(way)"\#(more)}"#
            }
            for way in ["gzip", "members", "zlib", "raw", "mislabelled", "none"] {
                #expect(try await bench.run("http", with(way))["body"].compact == "[7,7]", "\(way)")
            }
            #expect(try await bench.run("http", with("empty"))["body"] == .null)
            #expect(try await bench.failure("http", with("cut")).code == "NETWORK")
            #expect(try await bench.failure("http", with("br")).code == "NOT_SUPPORTED")
            #expect(try await bench.run("http", with("br", #","saveTo":"raw""#))["bytes"].int64Value ?? 0 > 0)

            let large = "gzip&count=1000000"
            #expect(try await bench.failure("http", with(large)).code == "TOO_LARGE")
            #expect(
                try await bench.failure("http", with(large, #","saveTo":"a","maxMegabytes":2"#)).code == "TOO_LARGE"
            )
            #expect(!bench.names.contains("a"))
            #expect(try await bench.run("http", with(large, #","saveTo":"a""#)).integer("bytes") == 3_000_000)
            #expect(try await bench.run("http", with(large, #","saveTo":"a.gz""#))["bytes"].int64Value ?? .max < 9_000)
        }
    }

    @Test func `a response is read in the charset that it declares`() async throws {
        try await Self.withShop { bench, url async throws in
            for (text, actual, label) in [
                ("Größe", "latin-1", "ISO-8859-1"), ("5 €", "cp1252", "ISO-8859-1"),
                ("東京", "shift_jis", "Shift_JIS"), ("ü", "utf-16", ""), ("ü", "utf-8-sig", "utf-8"),
                ("ü", "utf-8", "odd"),
            ] {
                let address = "\(url)/api/text?is=\(text)&in=\(actual)&says=\(label)"
                for more in ["", #","paging":{}"#] {
                    let result = try await bench.run("http", #"{"url":"\#(address)"\#(more)}"#)
                    #expect(result["body"] == .array([.string(text)]), "\(address)")
                }
                #expect(try await bench.failure("http", #"{"url":"\#(address)&status=400"}"#).text.contains(text))
            }
        }
    }

    @Test func `a body may be a form, several parts or a file`() async throws {
        try await Self.withShop { bench, url async throws in
            func with(_ members: String) -> String { #"{"url":"\#(url)/api/upload",\#(members)}"# }
            func sent(_ members: String) async throws -> String {
                try await bench.run("http", with(members))["body"].compact
            }
            let end = String(repeating: "z", count: 40)
            try bench.write("large.csv", String(repeating: "a", count: 3_000_000) + end)
            try bench.write("a.csv", "a,b")
            try bench.write("empty", "")

            let form = try await sent(#""form":{"a b":"x&ü","n":[1,2],"none":null}"#)
            let parts = try await sent(
                #""multipart":{"a\"":1,"f":[{"file":"a.csv"},{"file":"empty","filename":"b"}],"j":{"value":[1]}}"#
            )

            #expect(form == #"["application/x-www-form-urlencoded",24,"a%20b=x%26%C3%BC&n=1&n=2"]"#)
            let expected =
                #"[["a%22",null,"text/plain","1"],["f","a.csv","text/csv","a,b"],"#
                + #"["f","b","application/octet-stream",""],["j",null,"application/json","[1]"]]"#
            #expect(parts == expected)
            #expect(try await sent(#""bodyFile":"large.csv""#) == #"["text/csv",3000040,"\#(end)"]"#)
            #expect(try await sent(#""bodyFile":"empty""#) == #"["application/octet-stream",0,""]"#)
            for (members, code) in [
                (#""bodyFile":"\#(bench.outside)/port""#, "NOT_ALLOWED"), (#""bodyFile":"missing""#, "NOT_FOUND"),
                (#""multipart":{"f":{"file":"\#(bench.outside)/port"}}"#, "NOT_ALLOWED"),
                (#""body":1,"form":{}"#, "INVALID"), (#""form":{"a":{}}"#, "INVALID"),
            ] {
                #expect(try await bench.failure("http", with(members)).code == code, "\(members)")
            }
        }
    }
}
