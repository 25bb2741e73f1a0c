import CommandLineClient
package import CommandParsing
import DataTypesFeature
import JSON
import JSONSchema
import ProcessEngine
import ProcessKit
import ProcessesFeature
import StateMachine

package struct ApplyCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "apply",
        abstract: "Make a tenant match a project's folder.",
        discussion: """
            Deploys the folder's resources, and saves its schedules, calendars, subscriptions, collections, \
            connections, job limits and variables. A second run changes nothing, and an interrupted one can be \
            repeated. A connection that is created or changed takes each secret from THALWEG_SECRET_CONNECTION_NAME, \
            like THALWEG_SECRET_SHOP_TOKEN.

            Examples:
              thalweg apply . --env production --dry-run
              thalweg apply . --env production --rehearse
              thalweg apply . --env production --prune
            """
    )

    @Argument(help: "The project's folder.", completion: .directory)
    var folder: String

    @Flag(help: "Check and print the plan, with the impact of changed data types, and change nothing.")
    var dryRun = false

    @Flag(help: "Like --dry-run, but exit with 1 if anything would change.")
    var check = false

    @OptionGroup var rehearsal: RehearsalOptions
    @OptionGroup var options: PlanOptions
    @OptionGroup var strict: StrictOption
    @OptionGroup var breakage: BreakageOption
    @OptionGroup var environment: EnvironmentOptions
    @OptionGroup var common: CommonOptions

    package init() {}

    private var isApplied: Bool { !dryRun && !check && !rehearsal.isOn }

    package func run() async throws {
        try await common.performOnProject { session in
            let project = try Project(at: folder)
            note(project.files.notes() + project.files.notesForApply)
            var plan = try await session.withProgress({ "comparing" }) {
                try await Plan(project, environment, options, in: Tenant(session: session))
            }
            guard plan.unchangedCount > 0 || !plan.changes.isEmpty || Files.exists("\(folder)/\(Project.manifestName)")
            else {
                throw ClientFailure.usage("\(folder) has no resources and no settings. Check the path")
            }
            var own = try project.unusedValues(environment) + plan.warnings.map { $0 + "." }
            let access = try await plan.inventory.tenant.access()
            let missing = access?.missingForReading.map(\.description) ?? []
            if missing.isEmpty {
                own += plan.warningsOfLinks.map { $0 + "." }
            } else {
                own.append(
                    "the plan may be wrong, since you cannot see all of the tenant. Ask an administrator for "
                        + missing.joined(separator: ", ") + "."
                )
            }
            let warnings =
                Project.warnings(of: plan.contents.resources, plan.contents.settings)
                + own.map { FileWarning("warning: \($0)", in: Project.manifestName) }
            try StrictOption.report(warnings, isStrict: strict.isOn)
            try await rehearse(&plan, as: access, session)
            if !check { try await checkRunningWork(plan, session) }
            if !isApplied { try await describe(&plan, session) }
            // Drift is no error, whatever it would take to repair it.
            if !check { try checkSecrets(of: plan) }
            if !session.isJSON {
                try Console.lines(plan.ownership.adopted.map { TerminalText.sanitized("adopt \($0)") })
            }
            var printed = warnings.map(\.text)
            if isApplied {
                var run = PlanRun(plan, printed: printed)
                try await run.run()
                plan = run.plan
                printed += run.warnings.printed
            }
            let report = try await rehearsal.report(on: plan, session)
            try summarize(plan, of: project, warnings: printed, rehearsal: report)
            if check, plan.hasDifferences { throw ExitCode(ClientFailure.Code.refused.rawValue) }
        }
    }

    private func note(_ lines: [String]) {
        for line in lines { Console.note(TerminalText.sanitized(line)) }
    }

    private func rehearse(_ plan: inout Plan, as access: Access?, _ session: Session) async throws {
        var missing = MissingPermissions(for: plan, of: access)
        if plan.changes.contains(where: { $0.changesTenant && $0.action != .delete }) {
            let found = try await session.withProgress({ "checking" }) { [plan, missing] in
                var rehearsal = try Rehearsal(plan, missing: missing)
                try await rehearsal.run()
                return (gaps: rehearsal.gaps, missing: rehearsal.missing)
            }
            if !isApplied { note(found.gaps) }
            missing = found.missing
        }
        guard !missing.lines.isEmpty else { return }
        note(["you lack permissions to apply this plan:"] + missing.lines)
        guard isApplied else { return }
        throw ClientFailure.refused("Nothing was changed, because you lack permissions. Ask an administrator for them")
    }

    private func checkRunningWork(_ plan: Plan, _ session: Session) async throws {
        guard let form = plan.deployment else { return }
        guard let objections = try await session.objections(to: form) else {
            return note(isApplied ? [] : ["the server has not checked whether the plan would break running work"])
        }
        // Connections are saved before the deployment.
        let open = objections.filter { objection in
            let id = ItemID(.connection, objection.connection ?? "")
            guard let setting = plan.contents.settings.first(where: { $0.id == id }) else { return true }
            let allowed = setting.definition.member("processes")?.arrayValue?.compactMap(\.stringValue) ?? []
            return !allowed.isEmpty && !allowed.contains(objection.processID ?? "")
        }
        try BreakageOption.judge(open, accepting: breakage.accepted + (options.discardsUnread ? [.lostMessages] : []))
    }

    private func checkSecrets(of plan: Plan) throws {
        for case .save(let setting, _) in plan.changes.map(\.work) {
            guard let variable = Secrets(of: setting).missing.first else { continue }
            throw ClientFailure.usage(
                "Nothing was changed, because saving the connection \(setting.name) needs its secrets. "
                    + "Set \(variable), or save it with 'thalweg connections set' first"
            )
        }
    }

    private func describe(_ plan: inout Plan, _ session: Session) async throws {
        for place in plan.changes.indices {
            plan.changes[place].details += try await outlook(plan.changes[place], session)
        }
        if !session.isJSON { try Console.lines(plan.changes.flatMap(\.lines).map(TerminalText.sanitized)) }
    }

    private func summarize(_ plan: Plan, of project: Project, warnings: [String], rehearsal: JSONValue?) throws {
        let tenant = plan.inventory.tenant
        let count = plan.changes.count(where: \.changesTenant)
        let adopted = plan.ownership.adopted.map { JSONFields(texts: ["kind": $0.noun, "name": $0.name]).value }
        let result = JSONValue(members: [
            "project": .string(project.name), "tenantId": .string(tenant.id), "applied": .bool(isApplied),
            "changes": .array(plan.changes.map(\.json)), "unchanged": .integer(plan.unchangedCount),
            "adopted": .array(adopted), "warnings": .array(warnings.map { .string($0) }),
            "rehearsal": rehearsal ?? .null,
        ])
        let changes = count == 0 ? "no changes" : "\(count) \(isApplied ? "changed" : "to change")"
        try tenant.session.show(result) {
            [
                TerminalText.sanitized(
                    "project \(project.name) in tenant \(tenant.id): \(changes), \(plan.unchangedCount) unchanged"
                )
            ]
        }
    }

    /// What a dry run says beside the difference itself.
    private func outlook(_ change: Change, _ session: Session) async throws -> [String] {
        switch change.work {
        case .save(let setting, _): return Secrets(of: setting).missing.map { "needs its secret in \($0)" }
        case .deploy(let resource) where change.action == .update:
            guard let type = TypeName(fileName: resource.file.name) else { return [] }
            let text = resource.file.content.trimmingPrefix([0xEF, 0xBB, 0xBF])
            let body = JSONValue(members: ["schema": try JSONParser.parse(Array(text))])
            var request = session.request(.post, path: "/types/\(type)/impact", body, about: "the impact test")
            request.timeout = .seconds(1_800)
            do {
                let report = try await session.withProgress({ "testing \(type)" }) {
                    try await session.connection.send(request)
                }
                return ImpactReport(report).lines(width: nil).filter { !$0.isEmpty }
            } catch let failure as ClientFailure where failure.status == 400 || failure.status == 403 {
                // It may refer to a type that this plan creates, and the test takes the permission to deploy.
                return ["The impact is unknown: \(failure.message)"]
            }
        default: return []
        }
    }
}
