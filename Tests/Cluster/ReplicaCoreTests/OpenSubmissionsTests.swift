import ProcessEngine
import ReplicaCore
import Testing

@Suite struct OpenSubmissionsTests {
    private static let gateway = GatewayID(.polls, incarnation: 1)

    @Test func `the lowest open number rises when the lowest request ends`() {
        var open = OpenSubmissions(Self.gateway)
        let ids = (0..<4).map { _ in open.begin() }
        #expect(open.lowestOpen == 1)

        open.end(ids[1])
        #expect(open.lowestOpen == 1)
        open.end(ids[0])
        #expect(open.lowestOpen == 3)
        open.end(ids[0])
        open.end(ids[3])
        open.end(ids[2])

        #expect(open.lowestOpen == 5)
        #expect(open.begin() == .gateway(Self.gateway, sequence: 5))
        #expect(open.lowestOpen == 5)
    }

    @Test func `what is not its own changes nothing`() {
        var open = OpenSubmissions(Self.gateway)
        _ = open.begin()
        for id in [
            RequestID.client("k"), .gateway(GatewayID(.polls, incarnation: 2), sequence: 1),
            .gateway(GatewayID(.commands, incarnation: 1), sequence: 1),
        ] {
            open.end(id)
        }
        #expect(open.lowestOpen == 1)
    }

    @Test func `the end of a request that never began is a bug`() async {
        await #expect(processExitsWith: .failure) {
            let gateway = GatewayID(.polls, incarnation: 1)
            var open = OpenSubmissions(gateway)
            _ = open.begin()
            open.end(.gateway(gateway, sequence: 2))
        }
    }
}
