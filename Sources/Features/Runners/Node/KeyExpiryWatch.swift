import Alarms
import AlarmsFeature
import Authentication
import Basics
import BuiltInJobs
import Gateway
import HTTPAPI
import JSON
import JobKit
import Node
import Objects
import ProcessKit
import Records
import Runners
import StateMachine
import Synchronization
import System

/// On the leader of group 1, raises an alarm for each `pgp` connection with a key that expires soon. It does not wait
/// for a job, since a yearly exchange would find out too late.
final class KeyExpiryWatch: NodeService {
    private typealias Keys = [(member: String, key: PGPKey)]

    private static let day: Int64 = 86_400

    private let node: NodeContext
    private let services = Mutex<(health: (any HealthGateway)?, box: SecretBox?)>((nil, nil))

    init(_ node: NodeContext) { self.node = node }

    func connect(to services: Services) {
        self.services.withLock { $0 = (services[(any HealthGateway).self], services[SecretBox.self]) }
    }

    func run() async {
        var reported: [Finding] = []
        // GnuPG reads each version of a connection once, and after a failure again a minute later.
        var known: [ConnectionRecord: (keys: Result<Keys, any Error>, at: ContinuousClock.Instant)] = [:]
        await every(.seconds(5), sleepsFirst: true) {
            let isLeader = node.groups.views.contains { $0.group == ObjectUpkeep.home && $0.view.isLeader }
            guard let rows = isLeader ? try? await connections() : [] else { return }
            let current = Set(rows)
            known = known.filter {
                current.contains($0.key) && ((try? $0.value.keys.get()) != nil || .now < $0.value.at + .seconds(60))
            }
            var found: [Finding] = []
            for row in rows {
                if known[row] == nil {
                    do { known[row] = (.success(try await keys(of: row)), .now) } catch {
                        known[row] = (.failure(error), .now)
                    }
                }
                do {
                    found += try finding(row, known[row]?.keys.get() ?? []).map { [$0] } ?? []
                } catch {
                    let reason = (error as? JobFailure)?.text ?? "\(error)"
                    found.append(Self.finding(.warning, row, "its keys cannot be checked. \(reason)"))
                }
            }
            let health = services.withLock { $0.health }
            for finding in reported where !found.contains(finding) { health?.report(nil, by: finding.id) }
            for finding in found { health?.report(finding, by: finding.id) }
            reported = found
        }
    }

    private func connections() async throws -> [ConnectionRecord] {
        var rows: [ConnectionRecord] = []
        let isPGP = View.connection.equals("type", .text(PGPConnection.name))
        try await node.queries.forEachPage(of: .connection, where: isPGP, size: 100, consistency: .stale) { page in
            rows += try page.map(ConnectionRecord.init(definedIn:))
        }
        return rows
    }

    private func keys(of row: ConnectionRecord) async throws -> Keys {
        guard let opened = try row.opened(with: services.withLock { $0.box }) else {
            throw SystemFailure("This node lacks the secrets key that it was saved with")
        }
        return try await onOwnThread { try PGPConnection.neededKeys(of: Connection(opened)) }
    }

    private func finding(_ row: ConnectionRecord, _ keys: Keys) -> Finding? {
        let now = node.clock.date.rawValue / 1_000
        guard let (member, key) = keys.min(by: { $0.key.end < $1.key.end }), key.end <= now + 30 * Self.day else {
            return nil
        }
        let severity: Severity = key.end <= now + 7 * Self.day ? .critical : .warning
        return Self.finding(severity, row, "its \(member) \(key.fingerprint) \(key.fate(at: now))")
    }

    private static func finding(_ severity: Severity, _ row: ConnectionRecord, _ text: String) -> Finding {
        let isDefault = row.tenantID == defaultTenantID
        let source = "connection-\(row.name)" + (isDefault ? "" : ".\(row.tenantID)")
        let name = "'\(row.name)'" + (isDefault ? "" : " of the tenant '\(row.tenantID)'")
        return AlarmKind.keyExpiry.finding(severity, source, "The connection \(name): \(text).")
    }
}
