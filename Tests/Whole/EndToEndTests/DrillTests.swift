import Foundation
import Glibc
import JSON
import ProcessKit
import Testing
import Tiers

/// Short drills against real processes. In full they are run by hand; see chaos/README.md.
@Suite(.serialized)
struct DrillTests {
    static let allowsNamespaces =
        geteuid() == 0 && access("/dev/net/tun", R_OK | W_OK) == 0
        && ["/usr/sbin/ip", "/sbin/ip", "/usr/bin/ip", "/bin/ip"].contains { (path: String) in access(path, X_OK) == 0 }

    @Test
    func `a leader is killed under load, and nothing is lost`() async throws {
        let (result, report, history) = try await ShortDrill.perform(
            ShortDrill.scenario(3, "{fault: kill, after: 2s, lasting: 1s}")
        )

        #expect(result.ending == .exited(0), "\(result)")
        #expect(report["hasPassed"].boolValue == true)
        #expect((report["acknowledgedCommands"].int64Value ?? 0) > 50)
        #expect(report["faults"].arrayValue?.first?["isProven"].boolValue == true)
        #expect(history.count > 1_000)
    }

    /// This machine runs all other tests meanwhile, and a build without optimizations, so the limit is far from what a
    /// quiet one needs. A server that takes no turns answers nothing at all as long as the run-away runs.
    @Test(arguments: Tier.cases([1], long: [3]))
    func `instances that never end are not noticed by others`(nodes: Int) async throws {
        let (result, report, _) = try await ShortDrill.perform(
            ShortDrill.scenario(nodes, "{fault: runaway, after: 1s, lasting: 12s, limit: 6s}", seconds: 19)
        )

        #expect(result.ending == .exited(0), "\(result)")
        #expect(report["faults"].arrayValue?.first?["isProven"].boolValue == true)
    }

    /// The limit of the start delay is one for a busy machine; the scenario has the real one.
    @Test(.long)
    func `a thousand schedules start once each, though their leader is killed as they fire`() async throws {
        let (result, report, _) = try await ShortDrill.perform(
            ShortDrill.scenario(3, "{fault: kill-at-fire, after: 1s, lasting: 1s, limit: 60s}")
        )

        #expect(result.ending == .exited(0), "\(result)")
        #expect(report["faults"].arrayValue?.first?["isProven"].boolValue == true)
    }

    @Test(.long)
    func `results that are waited for come over a change of leader`() async throws {
        let text = ShortDrill.scenario(3, "{fault: kill, after: 2s, lasting: 500ms, times: 2}")
            .replacing("instancesPerSecond: {", with: "instancesPerSecond: {awaited: 10, ")

        let (result, report, _) = try await ShortDrill.perform(text)

        #expect(result.ending == .exited(0), "\(result)")
        #expect(report["hasPassed"].boolValue == true)
        #expect((report["acknowledgedCommands"].int64Value ?? 0) > 50)
    }

    @Test(.enabled(if: DrillTests.allowsNamespaces, "needs root, /dev/net/tun and the command ip"))
    func `a leader is cut off from the others, and nothing is lost`() async throws {
        let (result, report, _) = try await ShortDrill.perform(
            ShortDrill.scenario(3, "{fault: cut, after: 2s, lasting: 3s}", seconds: 8)
        )

        #expect(result.ending == .exited(0), "\(result)")
        #expect(report["network"].stringValue?.contains("namespaces") == true)
    }

    @Test(.long)
    func `relays cut off a follower where there are no namespaces`() async throws {
        let text = ShortDrill.scenario(3, "{fault: cut, target: follower, after: 2s, lasting: 2s}", seconds: 6)

        let (result, report, _) = try await ShortDrill.perform(
            text.replacing("nodes: 3", with: "nodes: 3\nnetwork: relays")
        )

        #expect(result.ending == .exited(0), "\(result)")
        #expect(report["network"].stringValue?.contains("relays") == true)
    }

    @Test
    func `a planted stale read fails the drill`() async throws {
        let (result, report, _) = try await ShortDrill.perform(
            ShortDrill.scenario(1, "{fault: kill, after: 1s, lasting: 200ms}"),
            ["--plant-stale-read"]
        )

        #expect(result.ending == .exited(1), "\(result)")
        let failed = (report["expectations"].arrayValue ?? []).filter { $0["holds"].boolValue == false }
        #expect(failed.count == 1 && failed[0].text("expectation").contains("linearizable"), "\(failed)")
    }

    @Test
    func `a scenario that is wrong is refused with its line`() async throws {
        let text = ShortDrill.scenario(1, "{fault: kill, after: 1s, strength: 11}")

        let (result, _, _) = try await ShortDrill.perform(text)

        #expect(result.ending == .exited(2))
        #expect(result.errors.contains("scenario.yaml:") && result.errors.contains("strength"))
    }

    @Test
    func `a cluster that runs is spared all that could do harm`() async throws {
        let (result, _, _) = try await ShortDrill.perform(
            ShortDrill.scenario(3, "{fault: wipe, after: 1s}"),
            ["--cluster", "http://127.0.0.1:1"]
        )

        #expect(result.ending == .exited(2))
        #expect(result.errors.contains("the scenario has 'wipe'"))
    }
}
