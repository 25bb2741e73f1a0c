import BPMNParsing
import Basics
import FEELChecking
import Gateway
import HTTPAPI
import JSON
import ProcessEngine

/// Migrations by rule. They are batch operations, whose routes show their items and pause, resume and cancel them.
enum MigrationRoutes {
    private static let ruleBytes = 4_096
    /// Instances a second. 100,000 take less than a minute, and other work keeps most of the capacity.
    private static let defaultRate: Int32 = 2_000

    static let routes: [Route] = [
        Route(
            .POST,
            "/thalweg/v1/migrations",
            "Migrate the instances of a process by rules",
            needs: .oneOf([.updateInstance]),
            audit: .processInstance.action("MIGRATE"),
            takes: RuleMigrationRequest.shape,
            flags: ["dryRun"],
            gives: .anyOf([BatchRoutes.createdShape, MigrationPreview.shape]),
            handler: migrate
        ),
        Route.search("/thalweg/v1/migrations/search", .ruleMigration, needs: .login, audit: .batch),
        Route.row("/thalweg/v1/migrations/{batchOperationKey}", .ruleMigration, needs: .login, audit: .batch),
    ]

    @Sendable
    private static func migrate(_ call: Call) async throws -> Response {
        let body = try call.object()
        // First, so that the audit log has the tenant of a refused request too.
        let tenantID = try call.tenantID(named: body.tenantID())
        let given = try RuleMigrationRequest(request: body)
        var request = try Self.request(given, in: tenantID)
        request.accepted = try call.accepted(in: body)
        let rate = given.rate.map { Int32($0) } ?? defaultRate
        var command = CreateRuleMigration(request, reason: try call.reason(in: body), rate: rate)
        (command.canary, command.maxFailures) = (given.canary.map { Int32($0) }, given.maxFailures.map { Int32($0) })
        let filter = selection(command.request, version: given.version)
        let call = call.narrowed(to: .updateInstance)
        if try call.isDryRun() { return try await preview(command.request, of: filter, call) }
        let search = SearchRequest(view: .processInstance, filter: filter, limit: BatchRoutes.pageLimit)
        let page = try await BatchRoutes.items(call, search)
        if page.found.hasMoreTotalItems { try await BatchRoutes.checkCount(call, search) }
        let key = try await BatchRoutes.create(by: Command(command), with: page.items, search, call)
        call.note?.set(created: key, tenantID: command.request.tenantID)
        return BatchRoutes.created(key, .migrate)
    }

    private static func request(_ given: RuleMigrationRequest, in tenantID: String) throws -> MigrationRequest {
        var request = MigrationRequest()
        (request.tenantID, request.processID, request.rules) = (tenantID, given.processID, given.rules)
        guard !request.rules.isEmpty, request.rules.allSatisfy({ $0.utf8.count <= ruleBytes }) else {
            let limit = RuleMigrationRequest.ruleLimit
            throw Problem.invalid("'rules' must have 1 to \(limit) rules of at most \(ruleBytes) bytes each")
        }
        request.mappings = given.mappings.map { MappingInstruction($0.source, to: $0.target) }
        (request.allowsPast, request.rejectsOverlap) = (given.allowsPast, given.rejectsOverlap)
        return request
    }

    /// Excludes the rules' conditions, which are evaluated when each instance is processed.
    private static func selection(_ request: MigrationRequest, version: Int?) -> SearchFilter {
        let view = View.processInstance
        var conditions = [
            view.equals("processDefinitionId", .text(request.processID)),
            view.equals("tenantId", .text(request.tenantID)),
            .compare(field: view.position("state"), .in, values: [.text("ACTIVE"), .text("SUSPENDED")]),
        ]
        if let version { conditions.append(view.equals("processDefinitionVersion", .integer(Int64(version)))) }
        return .all(conditions)
    }

    /// Tries the migration on every instance, a few at a time so that other work is not blocked.
    private static func preview(_ request: MigrationRequest, of filter: SearchFilter, _ call: Call) async throws
        -> Response
    {
        var tally = MigrationTally(rules: request.rules, targets: try await rehearse(request, [], call).targets)
        try await call.forEachPage(of: .processInstance, filter, pageSize: BatchRoutes.pageLimit) { rows in
            var keys = rows.compactMap { row -> Key? in
                if case .integer(let number) = row.values[0] { Key(number) } else { nil }
            }[...]
            while let first = keys.first {
                let piece = keys.prefix(RehearseRuleMigration.instanceLimit).prefix { $0.group == first.group }
                let verdicts = try await rehearse(request, Array(piece), call).verdicts
                for verdict in verdicts { tally.add(verdict) }
                keys = keys.dropFirst(max(1, verdicts.count))
            }
        }
        return .bytes(tally.preview.json.serialized(), contentType: "application/json")
    }

    private static func rehearse(_ request: MigrationRequest, _ keys: [Key], _ call: Call) async throws
        -> MigrationForecast
    {
        let answer = try await call.submitFurther(Command(RehearseRuleMigration(request, instances: keys)))
        guard let forecast = answer.as(MigrationForecast.self) else {
            throw Call.unexpectedAnswer(RehearseRuleMigration.name)
        }
        return forecast
    }
}

/// Adds up the verdicts of a dry run.
private struct MigrationTally {
    private static let failureLimit = 100
    private static let warningLimit = 50

    private var rules: [PreviewedMigrationRule]
    private var counts: [MigrationOutcome: Int64] = [:]
    private var failures: [MigrationVerdict] = []
    private var warnings: [String] = []

    init(rules: [String], targets: [Key]) {
        self.rules = zip(rules, targets).map { PreviewedMigrationRule(text: $0, target: $1) }
        for (place, rule) in rules.enumerated() {
            // The rehearsal has already refused rules of another form.
            guard let match = rule.firstMatch(of: #/(?is)IF(.*)THEN\s*MIGRATE\s*TO/#) else { continue }
            let condition = String(match.1)
            let findings = FEELChecker(.instanceFunctions).check(condition, expecting: .boolean).findings
            warnings += findings.map { "Rule \(place + 1): \(PlacedFinding($0, elementID: nil).text)" }
        }
    }

    mutating func add(_ verdict: MigrationVerdict) {
        counts[verdict.outcome, default: 0] += 1
        if let place = verdict.rule.map({ Int($0) }), rules.indices.contains(place) {
            rules[place].matching += 1
            if verdict.outcome == .migrated { rules[place].consistent += 1 }
        }
        if verdict.outcome.isFailure {
            if failures.count < Self.failureLimit { failures.append(verdict) }
            return
        }
        for line in verdict.message?.split(separator: "\n").map(String.init) ?? [] where !warnings.contains(line) {
            if warnings.count < Self.warningLimit { warnings.append(line) }
        }
    }

    private func count(_ outcomes: MigrationOutcome...) -> Int64 { outcomes.reduce(0) { $0 + (counts[$1] ?? 0) } }

    var preview: MigrationPreview {
        MigrationPreview(
            total: count(.migrated, .inconsistent, .denied, .overlapping, .unmatched),
            matching: count(.migrated, .inconsistent, .denied, .overlapping),
            consistent: count(.migrated),
            inconsistent: count(.inconsistent),
            denied: count(.denied),
            overlapping: count(.overlapping),
            unmatched: count(.unmatched),
            rules: rules,
            failures: failures.map {
                .init(instanceKey: "\($0.key)", outcome: "\($0.outcome)".uppercased(), message: $0.message ?? "")
            },
            warnings: warnings
        )
    }
}
