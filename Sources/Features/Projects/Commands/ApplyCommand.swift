import CommandLineClient
package import CommandParsing
import DataTypesCommands
import JSON
import JSONSchema
import ProcessEngine
import ProcessKit
import ProcessesCommands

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
              thalweg apply . --env production --prune
            """
    )

    @Argument(help: "The project's folder.", completion: .directory)
    var folder: String

    @Flag(help: "Print the plan, with the impact of changed data types, and change nothing.")
    var dryRun = false

    @Flag(help: "Like --dry-run, but exit with 1 if anything would change.")
    var check = false

    @Flag(help: "Remove what an earlier apply of this project made, and the folder no longer has.")
    var prune = false

    @OptionGroup var strict: StrictOption
    @OptionGroup var environment: EnvironmentOptions
    @OptionGroup var common: CommonOptions

    package init() {}

    package func run() async throws {
        try await common.performOnProject { session in
            let (project, tenant) = (try Project(at: folder), Tenant(session: session))
            for path in project.unusedPaths { Console.note(TerminalText.sanitized("ignored: \(path) has no settings")) }
            for path in project.subprojects {
                Console.note(TerminalText.sanitized("ignored: \(path) is another project"))
            }
            var plan = try await session.withProgress({ "comparing" }) {
                try await Plan(project, environment, prunes: prune, in: tenant)
            }
            guard plan.unchangedCount > 0 || !plan.changes.isEmpty || Files.exists("\(folder)/\(Project.manifestName)")
            else {
                throw ClientFailure.usage("\(folder) has no resources and no settings. Check the path")
            }
            let warnings = Project.warnings(of: plan.resources, try project.settings(environment))
            try StrictOption.report(warnings, isStrict: strict.isOn)
            if dryRun || check {
                for place in plan.changes.indices {
                    plan.changes[place].details += try await outlook(plan.changes[place], session)
                }
                if !session.isJSON { try Console.lines(plan.changes.flatMap(\.lines).map(TerminalText.sanitized)) }
            } else {
                try await execute(&plan, in: tenant)
            }
            try summarize(plan, of: project, in: tenant)
            if check, plan.hasDifferences { throw ExitCode(ClientFailure.Code.refused.rawValue) }
        }
    }

    private func summarize(_ plan: Plan, of project: Project, in tenant: Tenant) throws {
        let isApplied = !dryRun && !check
        let count = plan.changes.count { $0.action != .keep }
        let result = JSONValue(members: [
            "project": .string(project.name), "tenantId": .string(tenant.id), "applied": .bool(isApplied),
            "changes": .array(plan.changes.map(\.json)), "unchanged": .integer(plan.unchangedCount),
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
            } catch let failure as ClientFailure where failure.status == 400 {
                // It may refer to a type that this plan creates.
                return ["The impact is unknown: \(failure.message)"]
            }
        default: return []
        }
    }

    /// The ledger names everything before it is made, so an interruption leaves nothing that could not be pruned.
    private func execute(_ plan: inout Plan, in tenant: Tenant) async throws {
        for case .save(let setting, _) in plan.changes.map(\.work) {
            guard let variable = Secrets(of: setting).missing.first else { continue }
            throw ClientFailure.usage(
                "Nothing was changed, because saving the connection \(setting.name) needs its secrets. "
                    + "Set \(variable), or save it with 'thalweg connections set' first"
            )
        }
        var ledger = plan.ledger
        if ledger != plan.storedLedger { try await ledger.save(in: tenant) }
        var isDeployed = false
        for place in plan.changes.indices {
            let change = plan.changes[place]
            if case .deploy = change.work {
                if !exchange(&isDeployed, with: true) { try await deploy(plan.resources, in: tenant) }
            } else if change.action != .keep {
                plan.changes[place] = try await perform(change, &ledger, in: tenant)
            }
            if !tenant.session.isJSON { try Console.lines(plan.changes[place].lines.map(TerminalText.sanitized)) }
        }
        for kind in SettingKind.allCases
        where ledger.marks.contains(where: { $0.key[0] == kind.rawValue && $0.value.isEmpty }) {
            for setting in try await tenant.settings(kind) where ledger.hasMade(setting) {
                ledger.marks[[kind.rawValue, setting.name]] = [setting.identity]
            }
        }
        if ledger != plan.ledger { try await ledger.save(in: tenant) }
    }

    /// All files go into one deployment, so that it is atomic and bindings hold. Unchanged ones keep their versions.
    private func deploy(_ resources: [ProjectResource], in tenant: Tenant) async throws {
        let contents = Dictionary(resources.map { ($0.path, $0.file.content) }) { $1 }
        let connection = tenant.session.connection
        let form = try DeployCommand.form(of: resources.map(\.path), tenantID: connection.tenant) { contents[$0] ?? [] }
        _ = try await tenant.session.withProgress({ "deploying" }) { try await connection.send(.deploy(form)) }
    }

    /// - Returns: the change as it has turned out.
    private func perform(_ change: Change, _ ledger: inout Ledger, in tenant: Tenant) async throws -> Change {
        var change = change
        do {
            switch change.work {
            case .deploy: break
            case .save(let setting, let current):
                let secrets = Secrets(of: setting)
                if try await tenant.save(secrets.filledIn, replacing: current).member("secret") != nil {
                    change.details.append(
                        "Its deliveries are signed with a random key, since \(secrets.variable("webhook")) is not set."
                    )
                }
            case .deleteSetting(let setting):
                try await tenant.delete(setting)
                ledger.marks[[setting.kind.rawValue, setting.name]] = nil
            case .deleteVersions(let item):
                for version in item.versions {
                    let subject = "\(change.kind) \(item.id)"
                    let request = APIRequest(
                        .post,
                        "resources",
                        version.key,
                        "deletion",
                        body: JSONFields(),
                        about: subject
                    )
                    _ = try await tenant.session.connection.send(request)
                }
                ledger.marks[[item.kind, item.id]] = nil
            }
        } catch let failure as ClientFailure where failure.status == 409 && change.action == .delete {
            (change.action, change.details) = (.keep, [failure.message])
        } catch let failure as ClientFailure where failure.status == 404 && change.action != .delete {
            // What is missing is something that the setting refers to.
            throw ClientFailure.refused(failure.message.replacing("was not found", with: "was refused"))
        }
        return change
    }
}

/// The secrets of a setting. They come from the environment, never from the project's files.
private struct Secrets {
    private let setting: Setting
    private let names: [String]

    init(of setting: Setting) {
        self.setting = setting
        names =
            setting.kind == .connection
            ? setting.definition.member("secrets")?.arrayValue?.compactMap(\.stringValue) ?? [] : []
    }

    /// The environment variables that are needed, but not set.
    var missing: [String] { names.filter { value($0) == nil }.map(variable) }

    var filledIn: Setting {
        guard var definition = setting.definition.objectValue else { return setting }
        if setting.kind == .connection {
            var secrets = JSONFields()
            for name in names { secrets[name] = value(name) }
            definition.set("secrets", secrets.value)
        } else if setting.kind == .subscription, var webhook = definition["webhook"]?.objectValue,
            let key = value("webhook")
        {
            webhook.set("secret", key)
            definition.set("webhook", .object(webhook))
        }
        return Setting(kind: setting.kind, name: setting.name, definition: .object(definition))
    }

    func variable(_ name: String) -> String {
        "THALWEG_SECRET_" + String("\(setting.name)_\(name)".uppercased().map { $0.isLetter || $0.isNumber ? $0 : "_" })
    }

    private func value(_ name: String) -> JSONValue? {
        SystemText.environment(variable(name)).flatMap { $0.isEmpty ? nil : .string($0) }
    }
}
