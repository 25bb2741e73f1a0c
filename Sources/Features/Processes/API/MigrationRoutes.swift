import BPMNParsing
import Basics
import FEELChecking
import Gateway
import HTTPAPI
import JSON
import ProcessEngine

/// Migrations by rule. They are batch operations, whose routes show their items and pause, resume and cancel them.
enum MigrationRoutes {
    private static let ruleLimit = 32
    private static let ruleBytes = 4_096
    private static let mappingLimit = 1_000
    /// Instances a second. 100,000 take less than a minute, and other work keeps most of the capacity.
    private static let defaultRate: Int32 = 2_000
    private static let numberLimit: Int32 = 1_000_000

    private static let requestShape: Shape = [
        "processDefinitionId": .name, "tenantId?": .tenant, "rules": [.name], "reason?": .text,
        "processDefinitionVersion? canary? rate?": .integer(in: 1...Int64(numberLimit)),
        "maxFailures?": .integer(in: 0...Int64(numberLimit)), "allowPast? rejectOverlap?": .boolean,
        "mappingInstructions?": InstanceChangeRoutes.mappingsShape, "accept?": [.name],
    ]

    static let routes: [Route] = [
        Route(
            .POST,
            "/thalweg/v1/migrations",
            "Migrate the instances of a process by rules",
            needs: .oneOf([.updateInstance]),
            audit: .processInstance.action("MIGRATE"),
            takes: requestShape,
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
        var command = CreateRuleMigration(
            try request(in: body, call),
            reason: try call.reason(in: body),
            rate: try body.integer("rate", in: 1...numberLimit) ?? defaultRate
        )
        command.canary = try body.integer("canary", in: 1...numberLimit)
        command.maxFailures = try body.integer("maxFailures", in: 0...numberLimit)
        let filter = selection(
            command.request,
            version: try body.integer("processDefinitionVersion", in: 1...numberLimit)
        )
        let call = call.narrowed(to: .updateInstance)
        if try call.isDryRun() { return try await preview(command.request, of: filter, call) }
        let search = SearchRequest(view: .processInstance, filter: filter, limit: BatchRoutes.pageLimit)
        let page = try await BatchRoutes.items(call, search)
        if page.found.hasMoreTotalItems { try await BatchRoutes.checkCount(call, search) }
        let key = try await BatchRoutes.create(by: Command(command), with: page.items, search, call)
        call.note?.set(created: key, tenantID: command.request.tenantID)
        return BatchRoutes.created(key, .migrate)
    }

    private static func request(in body: RequestObject, _ call: Call) throws -> MigrationRequest {
        var request = MigrationRequest()
        request.tenantID = try call.tenantID(named: body.tenantID())
        request.processID = try body.requiredString("processDefinitionId")
        request.rules = try body.strings("rules", limit: ruleLimit) ?? []
        guard !request.rules.isEmpty, request.rules.allSatisfy({ $0.utf8.count <= ruleBytes }) else {
            throw Problem.invalid("'rules' must have 1 to \(ruleLimit) rules of at most \(ruleBytes) bytes each")
        }
        if body.has("mappingInstructions") {
            request.mappings = try BatchRoutes.mappings(body, "mappingInstructions", limit: mappingLimit)
        }
        request.allowsPast = try body.bool("allowPast") ?? false
        request.accepted = try call.accepted(in: body)
        request.rejectsOverlap = try body.bool("rejectOverlap") ?? false
        return request
    }

    /// Excludes the rules' conditions, which are evaluated when each instance is processed.
    private static func selection(_ request: MigrationRequest, version: Int32?) -> SearchFilter {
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
        var preview = MigrationPreview(rules: request.rules, targets: try await rehearse(request, [], call).targets)
        try await call.forEachPage(of: .processInstance, filter, pageSize: BatchRoutes.pageLimit) { rows in
            var keys = rows.compactMap { row -> Key? in
                if case .integer(let number) = row.values[0] { Key(number) } else { nil }
            }[...]
            while let first = keys.first {
                let piece = keys.prefix(RehearseRuleMigration.instanceLimit).prefix { $0.group == first.group }
                let verdicts = try await rehearse(request, Array(piece), call).verdicts
                for verdict in verdicts { preview.add(verdict) }
                keys = keys.dropFirst(max(1, verdicts.count))
            }
        }
        return .bytes(preview.json.serialized(), contentType: "application/json")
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

/// The result of a dry run.
private struct MigrationPreview {
    private static let failureLimit = 100
    private static let warningLimit = 50

    static let shape = Shape.named(
        "MigrationPreview",
        [
            "dryRun": .boolean, "total matching consistent inconsistent denied overlapping unmatched": .integer,
            "rules": [["rule": .text, "targetProcessDefinitionKey": .key, "matching consistent": .integer]],
            "failures": [["processInstanceKey": .key, "outcome errorMessage": .text]], "warnings": [.text],
        ]
    )

    private let rules: [(text: String, target: Key)]
    private var counts: [MigrationOutcome: Int64] = [:]
    private var byRule: [(matching: Int64, consistent: Int64)]
    private var failures: [MigrationVerdict] = []
    private var warnings: [String] = []

    init(rules: [String], targets: [Key]) {
        self.rules = zip(rules, targets).map { ($0, $1) }
        byRule = rules.map { _ in (0, 0) }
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
        if let place = verdict.rule.map({ Int($0) }), byRule.indices.contains(place) {
            byRule[place].matching += 1
            if verdict.outcome == .migrated { byRule[place].consistent += 1 }
        }
        if verdict.outcome.isFailure {
            if failures.count < Self.failureLimit { failures.append(verdict) }
            return
        }
        for line in verdict.message?.split(separator: "\n").map(String.init) ?? [] where !warnings.contains(line) {
            if warnings.count < Self.warningLimit { warnings.append(line) }
        }
    }

    private func count(_ outcomes: MigrationOutcome...) -> JSONValue {
        .int(outcomes.reduce(0) { $0 + (counts[$1] ?? 0) })
    }

    var json: JSONValue {
        let rules = zip(rules, byRule).map { rule, counts in
            JSONValue(members: [
                "rule": .string(rule.text), "targetProcessDefinitionKey": .string("\(rule.target)"),
                "matching": .int(counts.matching), "consistent": .int(counts.consistent),
            ])
        }
        let failures = failures.map { verdict in
            JSONValue(members: [
                "processInstanceKey": .string("\(verdict.key)"), "outcome": .string("\(verdict.outcome)".uppercased()),
                "errorMessage": .string(verdict.message ?? ""),
            ])
        }
        return JSONValue(members: [
            "dryRun": .bool(true), "total": count(.migrated, .inconsistent, .denied, .overlapping, .unmatched),
            "matching": count(.migrated, .inconsistent, .denied, .overlapping), "consistent": count(.migrated),
            "inconsistent": count(.inconsistent), "denied": count(.denied), "overlapping": count(.overlapping),
            "unmatched": count(.unmatched), "rules": .array(rules), "failures": .array(failures),
            "warnings": .array(warnings.map { .string($0) }),
        ])
    }
}
