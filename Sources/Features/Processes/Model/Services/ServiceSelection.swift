import BPMNModel
import Basics
import DMN
import FEEL
import JSON
import Records
import ServiceDescriptions

/// A query to the default broker.
struct ServiceQuery {
    var service: String
    var tenantID: String
    var rule: String?
    var decision: String?
    /// Without a rule or decision, each has to match the provider's attribute of its name.
    var requirements: [String] = []
    var parameters = FEELContext()
    /// The scopes that the rule sees, and further variables. The parameters hide both.
    var chain: [Key] = []
    var variables: [TextID: FEELValue] = [:]

    /// The maximum number of providers needed; nil for all. A plain filter stops when it has found more.
    var enough: Int?

    /// Whether the rule is `services[…]` alone, and so judges each provider by itself and keeps their order.
    fileprivate var isPlainFilter: Bool {
        let text = (rule ?? "").drop { $0 == "=" || $0.isWhitespace }
        guard text.hasPrefix("services["), !["//", "/*", "\\", "`"].contains(where: { text.firstRange(of: $0) != nil })
        else { return false }
        let filter = text.dropFirst("services".count)
        var (depth, isInText) = (0, false)
        for (place, character) in zip(filter.indices, filter) {
            if character == "\"" { isInText.toggle() }
            guard !isInText else { continue }
            depth += character == "[" ? 1 : character == "]" ? -1 : 0
            if depth == 0 {
                return filter[place...].dropFirst().allSatisfy(\.isWhitespace)
                    && filter.firstRange(of: "services") == nil
            }
        }
        return false
    }

    /// False only if the rule certainly does not use a name.
    fileprivate func mayRead(_ name: String) -> Bool { decision != nil || rule?.firstRange(of: name) != nil }

    /// How bindings show the rule.
    var ruleText: String? { decision.map { "decision \($0)" } ?? rule.map { String($0.prefix(2_000)) } }
}

/// The providers that qualify, the best first.
struct ServiceSelection {
    let all: RankedOffers
    /// Indexes in `all`.
    var eligible: [Int]
    /// Describes what chose them.
    var chooser: String
    /// The rule's first warning, such as an unknown variable.
    var warning: String?

    /// The index of the first provider that the rule has not looked at; nil if it has seen all.
    var unseen: Int?

    static let shownLimit = 10

    private var count: String { (unseen == nil ? "" : "At least ") + String(eligible.count) }

    /// The best few with their verdicts, followed by the first few that do not qualify.
    func candidates(chosen: [Int], tried: [String]) -> JSONValue {
        var isEligible = [Bool](repeating: false, count: all.offers.count)
        for place in eligible { isEligible[place] = true }
        let first = Array(eligible.prefix(Self.shownLimit))
        let others = Array((0..<(unseen ?? all.offers.count)).lazy.filter { !isEligible[$0] }.prefix(Self.shownLimit))
        let later = chosen.prefix(1).filter { !first.contains($0) }
        let items = (first + later + others).map { place -> JSONValue in
            let offer = all.offers[place]
            let verdict =
                if !isEligible[place] {
                    offer.isHealthy ? "EXCLUDED" : "UNHEALTHY"
                } else if chosen.contains(place) {
                    "CHOSEN"
                } else {
                    tried.contains(offer.id) ? "TRIED" : "STANDBY"
                }
            var summary = offer.summary
            summary.set("verdict", .string(verdict))
            return .object(summary)
        }
        return .array(items)
    }

    /// Why a provider comes before the next one.
    func reason(for place: Int, before next: Int?) -> String {
        guard let next else {
            return eligible.count == 1
                ? "The only provider that qualifies, according to \(chooser)"
                : "The last of \(eligible.count) providers that qualify, according to \(chooser)"
        }
        let (offer, other) = (all.offers[place], all.offers[next])
        let ground =
            if place > next {
                "\(chooser) puts it before '\(other.provider)'"
            } else if offer.priority != other.priority {
                "its priority \(offer.priority) is higher than the \(other.priority) of '\(other.provider)'"
            } else if let price = offer.price, price.double != other.price?.double {
                "it has the priority of '\(other.provider)' and the better price, \(price)"
            } else {
                "it ties with '\(other.provider)' and comes first by name"
            }
        return "\(count) providers qualify, according to \(chooser); " + ground
    }

    /// Why none qualifies, and what to do about it.
    func shortage(of service: String, known: @autoclosure () -> [String]) -> String {
        guard !all.offers.isEmpty else {
            return
                "No provider of '\(service.prefix(256))' is deployed. Deploy a \(ServiceDescription.suffix) file that "
                + "offers it. The services are: \(known().quotedServiceNames)"
        }
        return "Of the \(all.offers.count) providers of '\(service)', \(all.healthy.count) are healthy and "
            + "\(eligible.count) qualify, according to \(chooser)" + (warning.map { " (\($0.prefix(200)))" } ?? "")
            + ". Deploy another provider, or change the variables that the selection reads"
    }
}

/// Ranks the providers in the repository for a query.
struct ServiceSelector: EnginePart, UsesTransaction, UsesDecisions, UsesExpressions {
    let core: Core<Self>

    /// Runs a rule over the repository.
    ///
    /// - Parameter active: nil for a dry run, which records no decision.
    func select(_ query: ServiceQuery, at active: ActiveElement?) throws -> ServiceSelection {
        let all = try serviceRepository(of: query.tenantID).offers(of: query.service)
        guard query.rule != nil || query.decision != nil, !all.healthy.isEmpty else {
            let eligible = all.healthy.filter { place in
                query.requirements.allSatisfy { Self.meets(all.values[place], $0, query.parameters[$0] ?? .null) }
            }
            charge(expressionSteps: all.healthy.count * query.requirements.count)
            let chooser = query.requirements.isEmpty ? "the repository" : "the requirements"
            return ServiceSelection(all: all, eligible: eligible, chooser: chooser)
        }
        // The first few providers usually suffice. The rest are evaluated only if they do not.
        let head = 64
        guard let enough = query.enough, all.healthy.count > 2 * head, query.isPlainFilter,
            case (var selection, isList: true) = try select(
                query,
                from: all,
                among: Array(all.healthy[..<head]),
                at: active
            )
        else { return try selectAmongAll(query, from: all, at: active) }
        var seen = head
        while seen < all.healthy.count, selection.eligible.count <= enough {
            let part = seen..<min(seen * 4, all.healthy.count)
            let further = try select(query, from: all, among: Array(all.healthy[part]), at: active).selection
            selection.eligible += further.eligible
            selection.warning = selection.warning ?? further.warning
            seen = part.upperBound
        }
        if seen < all.healthy.count { selection.unseen = all.healthy[seen] }
        return selection
    }

    /// FEEL cannot sort by null. So if a rule that sorts finds nothing, the providers that lack a value which it reads
    /// are set aside, and follow the others.
    private func selectAmongAll(_ query: ServiceQuery, from all: RankedOffers, at active: ActiveElement?) throws
        -> ServiceSelection
    {
        let whole = try select(query, from: all, among: nil, at: active).selection
        guard whole.eligible.isEmpty, query.decision == nil, query.mayRead("sort") else { return whole }
        let names = (["price"] + all.sparseNames).filter(query.mayRead)
        func lacks(_ place: Int, anyOf keys: [String]) -> Bool {
            keys.contains { $0 == "price" ? all.offers[place].price == nil : all.offers[place].attributes[$0] == nil }
        }
        // The rule may sort by one value and only filter by the others, so each is tried alone first.
        for keys in names.map({ [$0] }) + (names.count > 1 ? [names] : []) {
            let (lacking, rest) = (
                all.healthy.filter { lacks($0, anyOf: keys) }, all.healthy.filter { !lacks($0, anyOf: keys) }
            )
            guard !lacking.isEmpty else { continue }
            var selection = try select(query, from: all, among: rest, at: active).selection
            guard !selection.eligible.isEmpty || keys == names else { continue }
            selection.eligible += try lacking.filter {
                try select(query, from: all, among: [$0], at: active).selection.eligible == [$0]
            }
            return selection
        }
        return whole
    }

    /// - Parameter part: the providers that the rule sees; nil for all healthy ones.
    /// - Returns: also whether the result was a list, which that of an index such as `services[1]` is not.
    private func select(
        _ query: ServiceQuery,
        from all: RankedOffers,
        among part: [Int]?,
        at active: ActiveElement?
    ) throws -> (selection: ServiceSelection, isList: Bool) {
        var overlay = query.variables
        for entry in query.parameters.entries { overlay[TextID(entry.key)] = entry.value }
        let sparse = all.sparseNames.filter(query.mayRead)
        overlay[TextID("services")] =
            part == nil && sparse.isEmpty ? all.list : all.list(of: part ?? all.healthy, with: sparse)
        let scope = VariableLookup(
            expressions: expressions,
            chain: query.chain,
            instance: active?.instance.key ?? Key(0),
            tenantID: query.tenantID,
            overlay: overlay
        )
        var selection = ServiceSelection(all: all, eligible: [], chooser: "the rule")
        let result: FEELValue
        if let id = query.decision {
            selection.chooser = "the decision '\(id)'"
            result = try outcome(ofDecision: id, tenantID: query.tenantID, scope, at: active)
        } else {
            (result, selection.warning) = try outcome(ofRule: query.rule ?? "", scope, in: active?.instance.process)
        }
        if let failure = scope.failure { throw failure }
        selection.eligible = try places(in: result, of: selection)
        if case .list = result { return (selection, true) }
        return (selection, false)
    }

    /// A null requirement matches everything. A list attribute matches each of its items.
    private static func meets(_ provider: FEELValue, _ name: String, _ wanted: FEELValue) -> Bool {
        guard wanted != .null else { return true }
        guard case .context(let context) = provider, let offered = context[name] else { return false }
        guard case .list(let items) = offered else { return offered == wanted }
        if case .list(let needed) = wanted { return needed.allSatisfy(items.contains) }
        return items.contains(wanted)
    }

    private func outcome(
        ofRule rule: String,
        _ scope: VariableLookup,
        in process: CompiledProcess?
    ) throws -> (FEELValue, String?) {
        let source = rule.hasPrefix("=") ? String(rule.dropFirst()) : rule
        do {
            let result = try expressions.run(try process?.expression(source) ?? FEELExpression(source), scope)
            return (result.value, result.warnings.first)
        } catch {
            throw StepFailure.service("BAD_RULE", "The rule cannot be evaluated: \(error). Correct it")
        }
    }

    private func outcome(
        ofDecision id: String,
        tenantID: String,
        _ scope: VariableLookup,
        at active: ActiveElement?
    ) throws -> FEELValue {
        guard let decision = try state.newestFile(.decision, id, tenantID: tenantID, where: { $0.deletedAt == nil })
        else { throw StepFailure.service("BAD_RULE", "The decision '\(id.prefix(200))' is not deployed. Deploy it") }
        let (output, failure): (FEELValue, String?)
        if let active {
            let decided = try decisions.decide(decision, variables: scope, at: active.record)
            (output, failure) = (decided.output, decided.instances.last?.failure)
        } else {
            let model = try transaction.runtime(Engine.self).decisions
                .decisions(decision.parentKey ?? decision.key, in: state).model
            let environment = expressions.expressionEnvironment(model.usesRandomness)
            let evaluation = model.evaluate(id, variables: scope, environment: environment)
            charge(expressionSteps: evaluation.steps)
            (output, failure) = (evaluation.output, evaluation.failure?.message)
        }
        guard let failure else { return output }
        throw StepFailure.service("BAD_RULE", "The decision '\(id)' failed: \(failure) Deploy a corrected version")
    }

    /// The healthy providers in a rule's result, each once. Null means none.
    private func places(in result: FEELValue, of selection: ServiceSelection) throws -> [Int] {
        let all = selection.all
        let items: [FEELValue] = if case .list(let items) = result { items } else { [result] }
        var isTaken = [Bool](repeating: false, count: all.offers.count)
        var places: [Int] = []
        places.reserveCapacity(items.count)
        func take(_ place: Int) {
            if !isTaken[place], all.offers[place].isHealthy { places.append(place) }
            isTaken[place] = true
        }
        for item in items {
            if let place = all.place(ofOwn: item) {
                take(place)
                continue
            }
            switch item {
            case .null: continue
            case .string: for place in all.places(of: item) { take(place) }
            case .context(let context) where context["provider"] != nil:
                for place in all.places(of: item) { take(place) }
            default:
                throw StepFailure.service(
                    "BAD_RULE",
                    "The result of \(selection.chooser) must be providers or their names, not \(item.typeName). Write "
                        + "it like 'services[price < 100]'"
                )
            }
        }
        return places
    }
}
