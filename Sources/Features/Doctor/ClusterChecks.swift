import Basics
import CommandLineClient
import Gateway
import HTTPAPI
import JSON
import SetupFeature
import StateMachine

/// The checks that ask the server. One that cannot be made is a finding too.
struct ClusterChecks {
    private static let day: Int64 = 86_400_000
    /// In milliseconds. The difference to this machine includes the time of a response.
    private static let clockLimit: Int64 = 5_000
    private static let clockFix = "Run a time service on every machine, and check it with 'chronyc tracking'."
    /// Alarms that have a check of their own here, or that are about processes rather than the installation.
    private static let otherAlarms: Set = [
        "node-down", "node-away", "disk-space", "certificate-expiry", "jobs-unattended", "incidents", "run-failed",
        "runs-missed", "runs-waiting", "dead-letters", "process", "test", "directory-failing",
    ]

    let connection: ServerConnection

    func all() async -> [Diagnosis] {
        var found: [Diagnosis]
        do {
            found = try await ownNode()
        } catch {
            let fix =
                "Start the server, check --url, and log in as an administrator. --offline checks only this machine."
            return [Diagnosis("server", "The server cannot be checked: \(Self.text(of: error))", fix: fix)]
        }
        let checks = [
            ("health", health), ("peers", members), ("backups", backups), ("sandbox", sandboxes), ("alarms", alarms),
            ("tokens", strayTokens), ("schedules", schedules), ("jobs", JobChecks(connection: connection).all),
        ]
        for (name, check) in checks {
            do {
                found += try await check()
            } catch {
                found.append(Self.unchecked(name, error))
            }
        }
        return found
    }

    /// What the cluster lacks for production.
    func production() async -> [Diagnosis] {
        do {
            return try await connection.send(request("/checkup/production")).read(as: ProductionGaps.self).missing
        } catch {
            return [Self.unchecked("production", error)]
        }
    }

    private static func unchecked(_ name: String, _ error: any Error) -> Diagnosis {
        Diagnosis(name, "This cannot be checked: \(text(of: error))", fix: "See 'thalweg status', then run this again.")
    }

    private static func text(of error: any Error) -> String { (error as? ClientFailure)?.message ?? "\(error)" }

    private func request(_ path: String) -> APIRequest {
        APIRequest(method: .get, root: APIRequest.ownRoot, path: path, subject: "the \(path.dropFirst())")
    }

    private func items(_ path: String) async throws -> [JSONValue] {
        try await SearchPage(connection.send(request(path))).items
    }

    private func ownNode() async throws -> [Diagnosis] {
        let checkup = try await connection.send(request("/checkup")).read(as: CheckupResult.self)
        var found = checkup.findings
        let offset = abs(SystemClock.now.rawValue - checkup.time)
        if offset > Self.clockLimit {
            let problem = "The clock of this machine differs from the server's by \(offset) ms."
            found.append(Diagnosis("clock", problem, fix: Self.clockFix))
        }
        return found
    }

    /// The server's findings, without those that the checks of peers and alarms show in more detail.
    private func health() async throws -> [Diagnosis] {
        let status = try await connection.send(request("/cluster/status"))
        return (status.member("findings")?.arrayValue ?? []).compactMap { finding in
            // Release 0.5.0 names no subject.
            let (subject, text) = (finding.member("subject")?.stringValue ?? "replication", finding.text("text"))
            guard !["peers", "hold", "storage"].contains(subject) else { return nil }
            let fix = "Wait if 'thalweg cluster status' shows progress. Otherwise check the nodes' network and disks."
            let problem = "\(text.prefix(1).uppercased())\(text.dropFirst())."
            let fixes = ["clock": Self.clockFix, "voters": "Add a voter, or remove one."]
            return Diagnosis(subject, problem, fix: fixes[subject] ?? fix)
        }
    }

    private func members() async throws -> [Diagnosis] {
        let own = try await connection.send(request("/about")).digits("nodeId")
        var found: [Diagnosis] = []
        for member in try await items("/cluster/members") {
            let node = member.digits("nodeId")
            let response = try await connection.exchange(request("/nodes/\(node)"))
            guard response.status == 200 else {
                let fix = "Start it, or open its port in the firewall. Its log says why it refuses a peer."
                found.append(Diagnosis("peers", "Node \(node) at \(member.text("address")) is unreachable.", fix: fix))
                continue
            }
            let figures = try response.document()
            let space = ["diskAvailableBytes", "diskTotalBytes"].compactMap { UInt64(figures.digits($0)) }
            if node != own, space.count == 2 {
                found += MachineChecks.freeSpace(space[0], of: space[1], "The disk of node \(node)")
            }
            // Times in this form sort as text.
            let expiry = figures.text("certificatesExpireAt")
            if !expiry.isEmpty, expiry < DateTime.text(SystemClock.now.rawValue + 30 * Self.day) {
                let problem = "The certificate of node \(node), or the authority's, is valid only until \(expiry)."
                found.append(
                    Diagnosis("certificates", problem, fix: "Run 'thalweg certs renew', then reload the node.")
                )
            }
        }
        return found
    }

    private func backups() async throws -> [Diagnosis] {
        guard try await connection.exchange(request("/backups")).status != 409 else {
            let fix = "Run 'thalweg backup enable', or start the server with --backup-dir and a folder on another disk."
            return [Diagnosis("backups", "This node takes no backups.", fix: fix)]
        }
        let status = try await connection.send(request("/backups"))
        let fix = "Check that '\(status.text("directory"))' is mounted and has room, then run 'thalweg backup create'."
        var problems = [status.text("failure"), status.text("archiveFailure")].filter { !$0.isEmpty }
            .map { "Backing up has failed: \($0)" }
        if try SearchPage(status).items.isEmpty {
            problems.append(
                status.member("areGone")?.boolValue == true ? "The backups are gone." : "There is no backup yet."
            )
        }
        if case let reason = status.text("verificationFailure"), !reason.isEmpty {
            problems.append("A trial restore has failed: \(reason)")
        }
        return problems.map { Diagnosis("backups", $0, fix: fix) }
    }

    /// Only a runner knows whether its unit or container allows a sandbox.
    private func sandboxes() async throws -> [Diagnosis] {
        let reports = try await items("/plugins").flatMap { $0.member("runners")?.arrayValue ?? [] }
        let open = reports.filter { $0.text("state") == "running" && $0.member("sandboxed")?.boolValue == false }
        let fix = "Run plug-ins under the unit thalweg-runner, and start other runners with --no-plugins."
        return Set(open.map { $0.text("runner") }).sorted().map {
            Diagnosis("sandbox", "Runner '\($0)' runs plug-ins without a sandbox.", fix: fix)
        }
    }

    /// A restore brings back the tokens of the lost machines, and release 0.4.0 revoked none at a removal.
    private func strayTokens() async throws -> [Diagnosis] {
        var hosts: [UInt64: String] = [:]
        for member in try await items("/cluster/members") {
            hosts[UInt64(member.digits("nodeId")) ?? 0] = NodeAddress(member.text("address"))?.host ?? ""
        }
        var search = SearchRequest(collection: "/tokens", subject: "tokens", root: APIRequest.ownRoot)
        search.filter["kind"] = .string("API")
        let tokens = try await SearchPage(connection.send(search.page(limit: 10_000, after: nil))).items
        // A restored cluster gives the same ids to other machines, so only the newest token for each is in use.
        var seen: Set<String> = []
        return tokens.sorted { $0.text("createdAt") > $1.text("createdAt") }.compactMap { token in
            let (name, user) = (token.text("name"), token.text("username"))
            guard let node = MachineToken.node(ofName: name, user: user, hosts: hosts),
                hosts[node] == nil || !seen.insert("\(node) \(user)").inserted
            else { return nil }
            let problem = "The token '\(name)' of '\(user)' was made for a machine that is no member any more."
            let fix = "Unless you still use it, run 'thalweg tokens revoke \(token.text("tokenId"))'."
            return Diagnosis("tokens", problem, fix: fix)
        }
    }

    /// The triggers and schedules that cannot fire, or wait at a limit.
    private func schedules() async throws -> [Diagnosis] {
        var search = SearchRequest(collection: "/schedules", subject: "schedules", root: APIRequest.ownRoot)
        search.filter["reason"] = JSONValue(members: ["$exists": .bool(true)])
        return try await SearchPage(connection.send(search.page(limit: 1_000, after: nil))).items.compactMap { item in
            let (state, tenant) = (item.text("state"), item.text("tenantId"))
            guard state == "BROKEN" || state != "PAUSED" && item.member("queuedRuns")?.integerValue ?? 0 > 0 else {
                return nil
            }
            let name = (tenant == defaultTenantID ? "" : "\(tenant)/") + item.text("name")
            let problem = "The schedule '\(name)' \(state == "BROKEN" ? "is broken" : "waits"): \(item.text("reason"))."
            return Diagnosis("schedules", problem, fix: "Remove the cause. It then goes on by itself.")
        }
    }

    private func alarms() async throws -> [Diagnosis] {
        try await items("/alarms").filter {
            $0.member("present")?.boolValue == true && !Self.otherAlarms.contains($0.text("kind"))
        }.map { Diagnosis("alarms", $0.text("summary"), fix: $0.text("nextStep")) }
    }
}
