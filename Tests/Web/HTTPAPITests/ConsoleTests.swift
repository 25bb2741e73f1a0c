import Basics
import Foundation
import Testing

@testable import HTTPAPI

@Suite struct ConsoleTests {
    private static let sources = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent().deletingLastPathComponent().appending(path: "Sources")

    private static let mediaTypes = [
        "css": "text/css; charset=utf-8", "mjs": "text/javascript; charset=utf-8", "svg": "image/svg+xml",
    ]

    /// What the page names, as paths of requests.
    private static func assets(_ client: APIClient) async throws -> [String] {
        let page = try await client.send("GET", "/").text
        return page.split(separator: "\"").filter { $0.hasPrefix("assets/") }.map { "/\($0)" }
    }

    private static func mainModule(_ client: APIClient) async throws -> String {
        let assets = try await Self.assets(client)
        return try #require(assets.first { $0.hasSuffix("/main.mjs") })
    }

    @Test func `the page and what it names are served for browsers`() async throws {
        try await withAPI(ScriptedGateway()) { client async throws in
            // when
            let page = try await client.send("GET", "/?from=elsewhere")
            let assets = try await Self.assets(client)

            // then
            #expect(page.status == 200)
            #expect(page.headers[.contentType] == "text/html; charset=utf-8")
            #expect(page.headers[.cacheControl] == "no-cache")
            #expect(assets.count > 5)
            for path in assets {
                let asset = try await client.send("GET", path)
                #expect(asset.status == 200, "\(path)")
                #expect(asset.headers[.cacheControl] == "public, max-age=31536000, immutable")
                for reply in [page, asset] {
                    #expect(reply.headers[.contentSecurityPolicy]?.hasPrefix("default-src 'self'; ") == true)
                    #expect(reply.headers[.xContentTypeOptions] == "nosniff")
                    #expect(reply.headers[.vary] == "Accept-Encoding")
                    #expect(reply.headers[.contentEncoding] == nil)
                }
            }
        }
    }

    @Test func `every file of the site is served as it was written`() async throws {
        // given
        let files = try FileManager.default.subpathsOfDirectory(atPath: Self.sources.path)
            .filter { $0.contains("/Console/") && $0.contains("/assets/") && $0.contains(".") }
        #expect(files.count > 40 && files.contains { $0.hasPrefix("Features/") })

        try await withAPI(ScriptedGateway()) { client async throws in
            let folder = try await Self.mainModule(client).dropLast("main.mjs".count)
            for path in files {
                // when
                let reply = try await client.send("GET", "\(folder)\(path.split(separator: "/assets/")[1])")

                // then
                #expect(reply.status == 200, "generate files.c anew for \(path)")
                let content = try Data(contentsOf: Self.sources.appending(path: path))
                #expect(reply.body == Array(content), "\(path)")
                let suffix = String(path.split(separator: ".").last ?? "")
                #expect(reply.headers[.contentType] == Self.mediaTypes[suffix], "\(path)")
            }
        }
    }

    @Test func `who has the current version is not sent it again`() async throws {
        try await withAPI(ScriptedGateway()) { client async throws in
            let module = try await Self.mainModule(client)
            for path in ["/", module] {
                let first = try await client.send("GET", path)
                let tag = try #require(first.headers[.eTag])
                for known in [tag, "\"other\", \(tag)", "*"] {
                    let reply = try await client.send("GET", path, headers: [.ifNoneMatch: known])
                    #expect(reply.status == 304)
                    #expect(reply.headers[.eTag] == tag)
                    #expect(reply.body.isEmpty)
                }
                let reply = try await client.send("GET", path, headers: [.ifNoneMatch: "W/\"other\""])
                #expect(reply.status == 200)
            }
        }
    }

    @Test(arguments: [
        ("zstd", true), ("gzip, ZSTD; q=0.5", true), ("gzip, br", false), ("zstd;q=0", false), ("zstd; q=0.00", false),
    ])
    func `what is compressed is the same`(_ accepted: String, _ isCompressed: Bool) async throws {
        try await withAPI(ScriptedGateway()) { client async throws in
            let path = try await Self.mainModule(client).replacing("main.mjs", with: "css/base.css")
            let plain = try await client.send("GET", path).body

            let reply = try await client.send("GET", path, headers: [.acceptEncoding: accepted])

            let coding: String? = isCompressed ? "zstd" : nil
            #expect(reply.headers[.contentEncoding] == coding)
            let content = isCompressed ? Decompressor().decompress(reply.body[...], count: plain.count) : reply.body
            #expect(content == plain)
            #expect(isCompressed == (reply.body.count < plain.count))
        }
    }

    @Test func `HEAD says what GET would send`() async throws {
        try await TestServer.run(ScriptedGateway()) { server async throws in
            try await server.connect { connection async throws in
                try await connection.send(
                    "HEAD / HTTP/1.1\r\nHost: a\r\n\r\nGET /thalweg/v1/live HTTP/1.1\r\nHost: a\r\n\r\n"
                )
                try await connection.receive("live\n")

                #expect(connection.text.hasPrefix("HTTP/1.1 200 OK\r\nContent-Type: text/html; charset=utf-8\r\n"))
                #expect(!connection.text.contains("Content-Length: 0\r\n"))
                #expect(!connection.text.contains("<html"))
            }
        }
    }

    @Test(arguments: ["/index.html", "/assets", "/assets/main.mjs", "/assets/0/main.mjs", "/assets/0/css/base.css"])
    func `other paths are unknown`(_ path: String) async throws {
        try await withAPI(ScriptedGateway()) { client async throws in
            let reply = try await client.send("GET", path)

            #expect(reply.status == 404)
            #expect(try reply.detail().hasPrefix("The path '\(path)' does not exist"))
        }
    }
}
