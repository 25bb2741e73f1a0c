import ClusterCertificates
import Foundation
import Testing

@Suite struct AuthorityPairTests {
    private static let day: Int64 = 86_400
    private let now = UTCTime.now()
    private let scratch: ScratchFolder
    private let authority: AuthorityPair

    init() throws {
        scratch = try ScratchFolder()
        authority = try AuthorityPair(clusterID: .random(), validity: Validity(now: now, days: 1_000))
        try scratch.write("ca.pem", Data(authority.certificate.utf8))
    }

    private func certify(day: Int64, host: String = "a.example.com", by signer: AuthorityPair? = nil) throws -> Bool {
        let time = now + day * Self.day
        return try (signer ?? authority)
            .certify(node: 2, hosts: [HostName(host)], in: scratch.path, seconds: 300 * Self.day, now: time)
    }

    @Test func `a certificate is renewed in its last third or after its end, and never past the authority's`() throws {
        let renewals = try [0, 199, 201, 202, 800, 990].map { try certify(day: $0) }

        #expect(renewals == [true, false, true, false, true, false])
        #expect(try CertificateFolder.read(scratch.path, now: now + 990 * Self.day).notAfter == now + 1_000 * Self.day)
    }

    @Test func `a certificate spans at most 825 days, and a clock that was ahead leaves a valid one`() throws {
        // The clock of each renewal, and the day on which the result is read.
        let spans = try [(0, 0), (250, 0), (500, 0), (750, 750), (1, 1)].map { (clock: Int64, day: Int64) in
            _ = try certify(day: clock)
            let identity = try CertificateFolder.read(scratch.path, now: now + day * Self.day)
            return (identity.notAfter - identity.notBefore) / Self.day
        }

        #expect(spans == [300, 550, 800, 824, 301])
    }

    @Test func `a new host or another authority renews it at once, and its hosts stay`() throws {
        let other = try AuthorityPair(clusterID: authority.clusterID(), validity: Validity(now: now, days: 1_000))

        #expect(try certify(day: 0) && certify(day: 0, host: "b.example.com") && !certify(day: 0))
        #expect(try certify(day: 0, by: other))
        try scratch.write("ca.pem", Data(other.certificate.utf8))
        #expect(
            try CertificateFolder.read(scratch.path).hosts.map(\.description) == ["a.example.com", "b.example.com"]
        )
    }

    @Test func `clients of the old cluster trust a node of the one that the authority has moved to`() throws {
        let clusterID = ClusterIdentifier.random()
        let moved = try authority.moved(to: clusterID)
        try scratch.copy("ca.pem", to: "old.pem")
        try scratch.write("ca.pem", Data(moved.certificate.utf8))

        #expect(try certify(day: 0, by: moved))
        #expect(try CertificateFolder.read(scratch.path).clusterID == clusterID)
        let verdict = try OpenSSLTool.run("verify", "-x509_strict", "-CAfile", scratch("old.pem"), scratch("node.pem"))
        #expect(verdict.status == 0, "\(verdict.text)")
    }
}
