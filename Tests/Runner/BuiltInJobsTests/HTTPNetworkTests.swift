import Foundation
import JSON
import ProcessKit
import Testing

@testable import BuiltInJobs
@testable import JobKit

/// Proxies and certificates of HTTP jobs.
@Suite(.timeLimit(.minutes(2))) struct HTTPNetworkTests {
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
                func outcome(_ environment: [String: String], allowing host: String = "localhost") async throws -> String {
                    var outcome = "OK"
                    try await Workbench.with(hosts: [host], authorities: [files[0]], environment: environment) { bench in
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
        let settings = ProxySettings(["HTTPS_PROXY": "proxy:3128", "NO_PROXY": ".Example.com,shop:8443,10.0.0.0/8,fd00::/8"])
        let origin = try #require(URL(string: address)?.origin)

        #expect(try settings.applies(to: origin) == isProxied)
    }
}
