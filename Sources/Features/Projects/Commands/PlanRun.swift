import CommandLineClient
import JSON
import ProcessEngine

/// Carries out a plan. The ledger names everything before it is made, so an interruption leaves nothing that could not
/// be pruned.
struct PlanRun {
    private(set) var plan: Plan
    private var ledger: Ledger
    private let tenant: Tenant

    init(_ plan: Plan) {
        self.plan = plan
        ledger = plan.ownership.own
        tenant = plan.inventory.tenant
    }

    mutating func run() async throws {
        let others = plan.ownership.changedOthers
        if ledger != plan.ownership.stored || !others.isEmpty { try await send(([ledger] + others).map(\.form)) }
        var isDeployed = false
        var isReviewed = false
        for place in plan.changes.indices {
            let change = plan.changes[place]
            let isSetting = (change.action == .create || change.action == .update) && change.id.kind != ItemID.file
            if !isSetting, !exchange(&isDeployed, with: true) { try await deploy() }
            if change.action == .delete, change.id.kind != SettingKind.schedule.rawValue,
                !exchange(&isReviewed, with: true)
            {
                try await review(from: place)
            }
            plan.changes[place] = try await perform(plan.changes[place])
            if !tenant.session.isJSON { try Console.lines(plan.changes[place].lines.map(TerminalText.sanitized)) }
        }
        for kind in SettingKind.allCases
        where ledger.marks.contains(where: { $0.key.kind == kind.rawValue && $0.value.isEmpty }) {
            for setting in try await tenant.settings(kind) where ledger.hasMade(setting) {
                ledger.marks[setting.id] = [setting.identity]
            }
        }
        if ledger != plan.ownership.own { try await send([ledger.form]) }
    }

    private func send(_ files: [MultipartForm.File], retiring: [String] = []) async throws {
        var form = MultipartForm(files: files, tenantID: tenant.session.connection.tenant)
        form.retiring = retiring
        _ = try await tenant.session.withProgress({ "deploying" }) {
            try await tenant.session.connection.send(.deploy(form))
        }
    }

    /// All files and retirements go into one deployment, so that bindings hold, and a renamed process takes over from
    /// the old one at one moment. Unchanged files keep their versions.
    private mutating func deploy() async throws {
        let hasFiles = plan.changes.contains { if case .deploy = $0.work { true } else { false } }
        let files = plan.contents.resources.map { MultipartForm.File(name: $0.file.name, content: $0.file.content) }
        // A deployment needs a file, and the ledger is unchanged.
        if !plan.retiring.isEmpty { return try await send(hasFiles ? files : [ledger.form], retiring: plan.retiring) }
        if hasFiles { try await send(files) }
    }

    /// Instances may have started since the plan was made. By now nothing starts what is to be deleted.
    private mutating func review(from first: Int) async throws {
        let kept = try await plan.pruning.changes().filter { $0.action == .keep }
        for place in first..<plan.changes.count where plan.changes[place].action == .delete {
            guard let change = kept.first(where: { $0.id == plan.changes[place].id }) else { continue }
            plan.changes[place] = Change(keeping: change.id, because: change.details[0])
        }
    }

    /// - Returns: the change as it has turned out.
    private mutating func perform(_ change: Change) async throws -> Change {
        var change = change
        do {
            switch change.work {
            case .nothing, .deploy, .retire: break
            case .save(let setting, let current):
                let secrets = Secrets(of: setting)
                let answer = try await tenant.save(secrets.filledIn, replacing: current)
                // The warnings about filters were printed with the plan.
                let warnings = answer.member("warnings")?.arrayValue?.compactMap(\.stringValue) ?? []
                change.details += warnings.filter { $0.hasPrefix("The schedule '") || $0.hasPrefix("The trigger '") }
                if answer.member("secret") != nil {
                    change.details.append(
                        "Its deliveries are signed with a random key, since \(secrets.variable("webhook")) is not set."
                    )
                }
            case .deleteSetting(let setting): try await tenant.delete(setting)
            case .deleteVersions(let item):
                for version in item.versions { try await tenant.delete(version) }
            }
            if change.action == .delete { ledger.marks[change.id] = nil }
        } catch let failure as ClientFailure where failure.status == 409 && change.deletes {
            return Change(keeping: change.id, because: failure.message)
        } catch let failure as ClientFailure where failure.status == 404 && change.action != .delete {
            // What is missing is something that the setting refers to.
            throw ClientFailure.refused(failure.message.replacing("was not found", with: "was refused"))
        }
        return change
    }
}

extension Change {
    /// A trigger that is kept for its events may be deleted all the same, and then goes by itself.
    fileprivate var deletes: Bool { if case .deleteSetting = work { true } else { action == .delete } }
}
