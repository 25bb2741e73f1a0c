import Foundation
import JSON
import OutboundHTTP
import ProcessKit
import Testing

@testable import BuiltInJobs
@testable import JobKit

/// Proxies and certificates of HTTP jobs.
@Suite(.timeLimit(.minutes(10))) struct HTTPNetworkTests {
    /// The paths of a new certificate for `localhost` and of its key.
    private static func certificate(_ name: String, in folder: String) async throws -> [String] {
        let files = ["\(folder)/\(name).pem", "\(folder)/\(name).key"]
        let words = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=\(name) -addext "
        let command = (words + "subjectAltName=DNS:localhost").split(separator: " ").map(String.init)
        try await onOwnThread { _ = try CommandResult.require(command + ["-out", files[0], "-keyout", files[1]]) }
        return files
    }

    @Test func `HTTPS goes through the proxy, and only to allowed hosts`() async throws {
        let folder = try Files.makeTemporaryFolder()
        defer { Files.removeTree(folder) }
        let files = try await Self.certificate("shop", in: folder)
        try await HTTPJobTests.withShop { outer, proxy async throws in
            try await HTTPJobTests.withShop(certificateAndKey: files) { _, address async throws in
                let url = address.replacing("127.0.0.1", with: "localhost")
                let login = proxy.replacing("//", with: "//me:p%40ss@")
                func outcome(_ environment: [String: String], allowing host: String = "localhost") async throws
                    -> String
                {
                    var outcome = "OK"
                    try await Workbench.with(hosts: [host], authorities: [files[0]], environment: environment) {
                        bench async throws in
                        do {
                            try await bench.run("http", #"{"url":"\#(url)"}"#)
                        } catch let failure as JobFailure {
                            outcome = failure.code
                        }
                    }
                    let tunnels = try await outer.run("http", #"{"url":"\#(proxy)/tunnels"}"#)["body"]
                    return "\(outcome) \(tunnels.arrayValue?.count ?? -1)"
                }

                #expect(try await outcome(["HTTPS_PROXY": login], allowing: "127.0.0.1") == "NOT_ALLOWED 0")
                #expect(try await outcome(["HTTPS_PROXY": login, "NO_PROXY": "a, localhost"]) == "OK 0")
                #expect(try await outcome(["HTTPS_PROXY": proxy]) == "NETWORK 0")
                #expect(try await outcome(["HTTPS_PROXY": proxy.replacing("http", with: "ftp")]) == "NETWORK 0")
                #expect(try await outcome(["https_proxy": login]) == "OK 1")
            }
        }
    }

    @Test(arguments: [
        ("https://example.com", false), ("https://a.example.com", false), ("https://badexample.com", true),
        ("https://shop:8443", false), ("https://shop", true), ("https://10.1.2.3", false), ("https://11.1.2.3", true),
        ("https://[fd00::1]", false), ("https://[fe00::1]", true), ("http://other", false),
    ])
    func `NO_PROXY lists domains, ports and networks`(address: String, isProxied: Bool) throws {
        let settings = ProxySettings([
            "HTTPS_PROXY": "proxy:3128", "NO_PROXY": ".Example.com,shop:8443,10.0.0.0/8,fd00::/8",
        ])
        let target = try #require(WebTarget(address))

        #expect((settings.variable(for: target) != nil) == isProxied)
    }

    @Test func `a connection brings its own CA and client certificate, for its own server only`() async throws {
        let folder = try Files.makeTemporaryFolder()
        defer { Files.removeTree(folder) }
        let (shop, client) = (
            try await Self.certificate("shop", in: folder), try await Self.certificate("me", in: folder)
        )
        func pem(_ path: String) -> String { JSONValue.string(Files.text(path) ?? "").compact }
        let (ca, certificate) = (#","ca":\#(pem(shop[0]))"#, #","clientCertificate":\#(pem(client[0]))"#)
        let key = #""clientKey":\#(pem(client[1]))"#
        func problem(_ settings: String, _ secrets: String) throws -> String {
            HTTPConnection.problem(
                settings: try JSONParser.parse(#"{"url":"https://shop"\#(settings)}"#).objectValue ?? JSONObject(),
                secrets: try JSONParser.parse("{\(secrets)}").objectValue ?? JSONObject()
            ) ?? "none"
        }
        #expect(try problem(ca + certificate, key) == "none")
        #expect(try problem(certificate, "").contains("Give both"))
        #expect(try problem(#","ca":"ca.pem""#, "").contains("not its path"))
        #expect(try problem(certificate, #""clientKey":\#(pem(shop[1]))"#).contains("is not the key"))

        try await HTTPJobTests.withShop(hosts: ["localhost"], certificateAndKey: shop + [client[0]]) {
            bench,
            address async throws in
            let url = address.replacing("127.0.0.1", with: "localhost")
            func attempt(_ settings: String, _ secrets: String) throws -> Attempt {
                try Workbench.attempt(
                    connection: #"{"type":"http","settings":{"url":"\#(url)"\#(settings)},"secrets":{\#(secrets)}}"#
                )
            }
            let with = #"{"url":"a"}"#
            #expect(try await bench.run("http", with, attempt(ca + certificate, key)).integer("status") == 200)
            #expect(try await bench.failure("http", with, attempt(ca, "")).code == "NETWORK")
            #expect(try await bench.failure("http", with, attempt(certificate, key)).text.contains("not trusted"))
            try await HTTPJobTests.withShop(certificateAndKey: shop) { _, other async throws in
                let moved = #"{"url":"api/moved?to=\#(other.replacing("127.0.0.1", with: "localhost"))"}"#
                #expect(
                    try await bench.failure("http", moved, attempt(ca + certificate, key)).text.contains("not trusted")
                )
            }
        }
    }
}
