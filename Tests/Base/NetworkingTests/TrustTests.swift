import Basics
import System
import Testing

@testable import OutboundHTTP

/// Certificates, proxies and the addresses that requests may reach.
@Suite(.timeLimit(.minutes(5))) struct TrustTests {
    private let client = OutboundClient.testing()

    private static func request(_ url: String, _ security: ClientSecurity) -> OutboundRequest {
        var request = OutboundRequest(.GET, url)
        request.security = security
        return request
    }

    @Test func `a handshake that fails says why, and has sent nothing`() async throws {
        let secure = try RawServer(security: .init())
        let plain = try RawServer { peer in
            peer.write("HTTP/1.1 400 Bad Request\r\n\r\n")
            peer.drain()
        }
        defer { for server in [secure, plain] { server.stop() } }
        // It leaves a connection that the others must not use.
        try await client.text(OutboundRequest(.GET, secure.url))
        let cases: [(OutboundRequest, String)] = [
            (Self.request(secure.url, ClientSecurity()), "'CN=server' is not trusted"),
            (
                Self.request(secure.url, ClientSecurity(trustsSystem: false, authorities: TestIdentity.client.text)),
                "'CN=server' is not trusted"
            ),
            (Self.request(secure.url, ClientSecurity(authorities: "no PEM")), "Cannot read PEM certificates"),
            (Self.request(secure.url, ClientSecurity(authorityFiles: [#filePath + ".none"])), "No such file"),
            (OutboundRequest(.GET, "https://127.0.0.1:\(secure.port)"), "for another name"),
            (OutboundRequest(.GET, "https://127.0.0.1:\(plain.port)"), "does not speak TLS"),
        ]
        for (request, reason) in cases {
            let failure = try #require(await client.failure(request))
            #expect(failure.isUnsent && failure.description.contains(reason), "\(failure)")
        }
        #expect(secure.requests.count == 1)
    }

    @Test(arguments: [
        ("IP:127.0.0.1", "localhost", true), ("IP:127.0.0.1", "127.0.0.1", true), ("IP:127.0.0.2", "localhost", false),
        ("DNS:other.example", "localhost", false), ("DNS:other.example", "127.0.0.1", false),
    ])
    func `a certificate must list the name, or the address that it leads to`(
        _ names: String,
        _ host: String,
        _ isAccepted: Bool
    ) async throws {
        // An address as the common name counts for nothing.
        let certificate = TestIdentity("127.0.0.1", for: names)
        let server = try RawServer(security: .init(certificate: certificate))
        defer { server.stop() }
        let request = Self.request("https://\(host):\(server.port)", ClientSecurity(authorities: certificate.text))

        if isAccepted {
            try await client.text(request)
        } else {
            #expect(await client.failure(request) == .unsent(.tls(.wrongName)))
        }

        #expect(server.requests.count == (isAccepted ? 1 : 0))
    }

    @Test(arguments: [
        ("*.corp", "api.corp", true), ("api*.corp.test", "api7.corp.test", true), ("*.corp", "a.api.corp", false),
        ("*.corp", "corp", false), ("api*.corp.test", "web.corp.test", false),
    ])
    func `a wildcard stands for one label or its end`(_ name: String, _ host: String, _ isAccepted: Bool) async throws {
        let certificate = TestIdentity("server", for: "DNS:\(name)")
        let server = try RawServer(security: .init(certificate: certificate))
        defer { server.stop() }
        var settings = OutboundClient.Settings(security: ClientSecurity(authorities: certificate.text), proxies: .none)
        settings.address = "127.0.0.1"

        let text = try? await OutboundClient(settings).text(OutboundRequest(.GET, "https://\(host):\(server.port)"))

        #expect(text == (isAccepted ? "ok" : nil))
    }

    @Test func `trusted certificates are parsed once`() throws {
        let own = TestIdentity.server.text
        let store = try ClientSecurity(authorities: own).trustStore()

        #expect(try ClientSecurity(authorities: own).trustStore() === store)
        #expect(try ClientSecurity(trustsSystem: false, authorities: own).trustStore() !== store)
    }

    @Test func `a connection with a client certificate serves only those who have its key`() async throws {
        let server = try RawServer(security: .init(clientAuthority: .client))
        defer { server.stop() }
        func request(_ identity: TLSIdentity?) -> OutboundRequest {
            var security = ClientSecurity(authorities: TestIdentity.server.text)
            security.identity = identity
            return Self.request(server.url, security)
        }
        let withoutKey = TLSIdentity(certificate: TestIdentity.client.pem, key: TestIdentity.server.pem)

        #expect(try await client.text(request(TestIdentity.client.identity)) == "ok")
        #expect(await client.failure(request(withoutKey))?.isUnsent == true)
        #expect(await client.failure(request(nil))?.reason == .tls(.clientRefused))
        #expect(await client.failure(request(TestIdentity.server.identity))?.reason == .tls(.clientRefused))

        #expect(server.requests.count == 1)
        #expect(throws: PEMFailure.self) { try withoutKey.checkForClient() }
    }

    @Test func `a body that ends with its connection needs the closing alert`() async throws {
        let server = try RawServer(security: .init()) { peer in
            let head = peer.readHead()
            peer.write("HTTP/1.0 200 OK\r\n\r\nall")
            if head?.contains("/whole") == true { peer.sendClosingAlert() }
        }
        defer { server.stop() }

        #expect(try await client.text(OutboundRequest(.GET, server.url + "/whole")) == "all")
        #expect(await client.failure(OutboundRequest(.GET, server.url)) == OutboundFailure(.closed, isUnsent: false))
    }

    @Test func `a pinned address is used whatever the name resolves to, also through a proxy`() async throws {
        let server = try RawServer(host: "127.0.0.2")
        let proxy = try RawServer { peer in
            peer.readHead()
            peer.write("HTTP/1.1 200 Connected\r\nX-Proxy: 1\r\n\r\n")
            peer.readRequest()
            peer.write(RawServer.Peer.ok)
        }
        defer { for server in [server, proxy] { server.stop() } }
        for proxies in [.none, ProxySettings(["HTTP_PROXY": proxy.url.replacing("//", with: "//me:p%2540@")])] {
            var settings = OutboundClient.Settings(proxies: proxies)
            settings.address = "127.0.0.2"
            let response = try await OutboundClient(settings).send(
                OutboundRequest(.GET, "http://localhost:\(server.port)")
            )
            #expect(response.headers.map(\.name) == ["Content-Length"])
        }

        let request = "GET / HTTP/1.1\r\nHost: localhost:\(server.port)\r\n\r\n"
        let pinned = "127.0.0.2:\(server.port)"
        let tunnel = "CONNECT \(pinned) HTTP/1.1\r\nHost: \(pinned)\r\nProxy-Authorization: Basic bWU6cCU0MA==\r\n\r\n"
        #expect(server.requests == [request])
        #expect(proxy.requests == [tunnel, request])
    }

    @Test func `a proxy gets the URL's host whatever Host says, and its refusal is no response`() async throws {
        let server = try RawServer()
        let proxy = try RawServer(answering: "HTTP/1.1 407 Login\r\nContent-Length: 0\r\n\r\n")
        defer { for server in [server, proxy] { server.stop() } }
        let client = OutboundClient.testing(
            proxies: ProxySettings(["HTTP_PROXY": proxy.url, "HTTPS_PROXY": proxy.url])
        )

        let forwarded = await client.failure(OutboundRequest(.GET, server.url + "/a/../b", headers: ["Host": "other"]))
        let tunnelled = await client.failure(OutboundRequest(.GET, "https://127.0.0.1:\(server.port)"))

        #expect(proxy.requests.first == "GET \(server.url)/a/../b HTTP/1.1\r\nHost: other\r\n\r\n")
        #expect(forwarded == OutboundFailure(.proxyRefused(status: 407), isUnsent: false))
        #expect(tunnelled == .unsent(.proxyRefused(status: 407)))
        #expect(server.connections == 0)
    }

    @Test(arguments: ["1234/x", "12?x", "12#x", "p@ss/x", "100%"])
    func `a proxy's password may be written as it is, and is never shown`(password: String) {
        let settings = ProxySettings(["HTTP_PROXY": "http://me:\(password)@proxy.example.com:3128/"])
        #expect(settings.summary == "HTTP_PROXY=http://proxy.example.com:3128")
    }

    @Test func `a checked client reaches only allowed addresses`() async throws {
        let server = try RawServer()
        defer { server.stop() }
        let target = try #require(WebTarget("http://localhost:\(server.port)"))
        func download(allowing networks: [String]) async throws -> [UInt8] {
            let rules = AddressRules(
                networks: networks.compactMap(Network.init),
                authorityFile: nil,
                from: .nodeOptions
            )
            return try await CheckedClient.with(target, rules: rules, timeout: .seconds(60)) {
                try await $0.download(limit: 2)
            }
        }

        await #expect(throws: DeliveryFailure.self) { try await download(allowing: []) }
        #expect(server.connections == 0)
        #expect(try await download(allowing: ["127.0.0.1"]) == Array("ok".utf8))
    }

    @Test func `damaged certificates and keys are found`() throws {
        let text = TestIdentity.server.text
        let damaged = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"

        try TestIdentity.server.identity.checkForClient()
        for bad in ["", "ca.pem", damaged, text + "\n" + damaged] {
            #expect(throws: PEMFailure.self) { try PEMText(bad.utf8, named: "it").checkCertificates() }
        }
        for bad in ["", damaged] {
            let identity = TLSIdentity(certificate: TestIdentity.server.pem, key: PEMText(bad.utf8, named: "it"))
            #expect(throws: PEMFailure.self) { try identity.checkForClient() }
        }
    }
}
