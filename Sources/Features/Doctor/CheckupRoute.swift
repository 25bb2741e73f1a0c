import Authentication
import Basics
import ClusterCertificates
import Gateway
import HTTPAPI
import IdentityFeature
import KeyRotationFeature
import StateMachine

/// What a node needs to check itself.
package struct CheckupSettings: Sendable {
    let data: String
    /// Of the port for clients.
    let certificate: String?
    let lane = SlowWorkQueue("checkup", limit: 4)

    package init(data: String, certificate: String?) { (self.data, self.certificate) = (data, certificate) }
}

/// The checks that only the server's process can make.
enum CheckupRoute {
    static let route = Route(
        .GET,
        "/thalweg/v1/checkup",
        "Have this node check its disk, open files, certificate, secrets key, directory and identity provider",
        needs: .administrator,
        gives: CheckupResult.shape,
        note: "`time` is the node's clock, in milliseconds",
        handler: checkup
    )

    @Sendable
    private static func checkup(_ call: Call) async throws -> Response {
        guard let settings = call.services[CheckupSettings.self] else { throw Problem.unsupported("A checkup") }
        let local = await settings.lane.run {
            MachineChecks.disk(settings.data) + MachineChecks.openFiles("The server") + Self.check(settings.certificate)
        }
        guard var found = local else { throw Problem.tooMany("Other checkups are running. Retry") }
        let logins = await (call.backend.gate as? Gatekeeper)?.loginProblems() ?? []
        found += logins.map { Diagnosis($0.check, $0.problem, fix: $0.fix) }
        found += await credentials(call)
        return .message(CheckupResult(time: SystemClock.now.rawValue, findings: found))
    }

    private static func credentials(_ call: Call) async -> [Diagnosis] {
        let titles: [String]
        do {
            titles = try await call.unreadableCredentials()
        } catch {
            // The other checks must work without a quorum.
            let problem = "The stored credentials cannot be checked now."
            return [Diagnosis("secrets", problem, fix: "See 'thalweg status', then run this again.")]
        }
        guard !titles.isEmpty else { return [] }
        let others = titles.count > 5 ? " and \(titles.count - 5) more" : ""
        let problem = "This node has no key that decrypts \(titles.prefix(5).joined(separator: ", "))\(others)."
        let fix =
            "Add the key from a newer recovery kit or another node to the secrets key file, and restart the node. "
            + "If that key is lost, set them again."
        return [Diagnosis("secrets", problem, fix: fix)]
    }

    private static func check(_ certificate: String?) -> [Diagnosis] {
        guard let certificate else { return [] }
        let days = (try? CertificateSummary.read(certificate))?.compactMap {
            $0.daysLeft(now: SystemClock.now.rawValue / 1_000)
        }.min()
        guard days ?? 0 <= CertificateSummary.warningDays else { return [] }
        let state = days.map { $0 < 0 ? "has expired" : "expires in \($0) days" } ?? "cannot be read"
        let fix = "Renew it, then reload the server (SIGHUP)."
        return [Diagnosis("certificates", "The certificate '\(certificate)' \(state).", fix: fix)]
    }
}
