import CommandLineClient
import JSON
import ProcessEngine
import ProcessesFeature

/// Carries out a plan. The ledger names everything before it is made, so an interruption leaves nothing that could not
/// be pruned.
struct PlanRun {
    private(set) var plan: Plan
    private(set) var warnings: ServerWarnings
    private var ledger: Ledger
    private let tenant: Tenant

    /// - Parameter printed: the warnings that were printed with the plan.
    init(_ plan: Plan, printed: [String]) {
        warnings = ServerWarnings(besides: printed)
        self.plan = plan
        ledger = plan.ownership.own
        tenant = plan.inventory.tenant
    }

    mutating func run() async throws {
        let others = plan.ownership.changedOthers
        if ledger != plan.ownership.stored || !others.isEmpty {
            try await send(plan.form(([ledger] + others).map(\.form)))
        }
        var isDeployed = false
        var isReviewed = false
        for place in plan.changes.indices {
            let change = plan.changes[place]
            let isSetting = (change.action == .create || change.action == .update) && change.id.kind != ItemID.file
            if !isSetting, !exchange(&isDeployed, with: true), let form = plan.deployment { try await send(form) }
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
        if ledger != plan.ownership.own { try await send(plan.form([ledger.form])) }
    }

    private mutating func send(_ form: MultipartForm) async throws {
        let session = tenant.session
        warnings.print(
            in: try await session.withProgress({ "deploying" }) { try await session.connection.send(.deploy(form)) }
        )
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
                warnings.print(in: answer)
                if answer.member("secret") != nil {
                    change.details.append(
                        "Its deliveries are signed with a random key, since \(secrets.variable("webhook")) is not set."
                    )
                }
            case .deleteSetting(let setting): warnings.print(in: try await tenant.delete(setting))
            case .deleteVersions(let item):
                for version in item.versions { warnings.print(in: try await tenant.delete(version)) }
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
