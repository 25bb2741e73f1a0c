import BPMNModel
import ChangeRules
import Records

/// Maps the tokens of an instance that are not in a kept element.
extension ChangeChecks {
    /// - Returns: the markings of the instance as it is.
    func mapTokens(_ change: inout CheckedChange, _ compliance: inout Compliance) throws -> [Marking] {
        var markings = MarkingList()
        for record in change.elements.records {
            let index = try change.source.place(of: record.elementID)
            if let scope = record.scopeKey.flatMap({ change.elements[$0] }), scope.kind.isFlowScope {
                markings.change(Site(anchor: scope.key), try change.source.place(of: scope.elementID)) {
                    $0.elements.append(index)
                }
            }
            guard let anchor = change.anchors[record.key] else { continue }
            if record.waitsForItsTurn { try checkTurn(of: record, &change) }
            guard !record.waitsForItsTurn, let gateways = change.source.joiningGateways[index] else { continue }
            let activations = try state.complexGateways(scope: record.key)
            for gateway in gateways {
                let waiting = try state.takenFlows(scope: record.key, gateway: Int32(gateway))
                if record.kind.isFlowScope, change.source.model.elements[gateway].kind != .complexGateway {
                    markings.change(Site(anchor: record.key), index) { $0.flows += waiting.flatMap(\.tokens) }
                    change.map(waiting, at: gateway, anchor: anchor, &compliance)
                } else {
                    let used = activations.first { $0.gateway == Int32(gateway) }?.flows ?? []
                    change.pin(Set(waiting.map(\.flow) + used).sorted(), at: gateway, isMoved: anchor != record.key)
                }
            }
        }
        for record in change.dropped {
            guard let anchor = record.scopeKey.flatMap({ change.anchors[$0] }) else { continue }
            let id = record.elementID
            guard let flows = compliance.place(tokenOf: try change.source.place(of: id)) else {
                change.violations.add(
                    .activeNodeMissing,
                    id,
                    "Nothing takes the place of '\(id)'. \(CheckedChange.mapFlow)"
                )
                continue
            }
            for flow in flows { change.addToken(on: flow, anchor: anchor) }
        }
        for flow in compliance.finish() { change.addBranch(flow) }
        return markings.all
    }

    /// An element of a sequential ad-hoc sub-process that waits for its turn counts as active.
    private func checkTurn(of record: ElementInstanceRecord, _ change: inout CheckedChange) throws {
        for waiting in try state.takenFlows(scope: record.key) {
            let element = change.instance.element(Int(waiting.gateway))
            var faults = MigrationFaults()
            change.plan.check(
                Int(waiting.gateway),
                as: element.loop == nil ? element.kind : .multiInstanceBody,
                &faults
            )
            for message in faults.messages { change.violations.add(.activeNodeMissing, element.id, message) }
        }
    }
}

extension TakenFlowRecord {
    fileprivate var tokens: [Int] { Array(repeating: Int(flow), count: Int(count)) }
}

extension CheckedChange {
    fileprivate static let mapFlow = "Map the flow that it came by to the one on which to continue"

    /// Tokens stay at a join that is as it was. Otherwise they arrive anew, so the target's rules decide.
    fileprivate mutating func map(
        _ waiting: [TakenFlowRecord],
        at gateway: Int,
        anchor: Key,
        _ compliance: inout Compliance
    ) {
        guard let scope = waiting.first?.scopeKey else { return }
        let old = source.model.elements[gateway]
        var stays = false
        if scope == anchor, let new = pair.elements[gateway].map({ target.model.elements[$0] }) {
            stays =
                new.kind == old.kind && new.startQuantity == old.startQuantity
                && new.parent == old.parent.flatMap { pair.elements[$0] }
                && new.incoming.sorted() == old.incoming.map { pair.flows[$0] ?? -1 }.sorted()
        }
        if !stays { lifted += waiting }
        for token in waiting.flatMap(\.tokens) {
            let id = source.model.flows[token].id
            guard let flows = compliance.place(tokenOn: token) else {
                violations.add(.joinToken, id, "The token that waits on '\(id)' has no place. \(Self.mapFlow)")
                continue
            }
            for flow in flows { addToken(on: flow, anchor: anchor, stays: stays) }
            guard flows.isEmpty else { continue }
            warnings.add(.joinToken, id, "The token that waits on '\(id)' is not needed in the new model")
        }
    }

    /// Complex gateways and joins in ad-hoc sub-processes have state of their own, which needs the same gateway.
    fileprivate mutating func pin(_ arrived: [Int32], at gateway: Int, isMoved: Bool) {
        guard !arrived.isEmpty else { return }
        var faults = MigrationFaults()
        let id = source.model.elements[gateway].id
        if isMoved { faults.add("Flows wait at '\(id)', so it must stay in its sub-process") }
        plan.check(gateway: gateway, arrived, &faults)
        for message in faults.messages { violations.add(.joinToken, id, message) }
    }

    fileprivate mutating func addToken(on flow: Int, anchor: Key, stays: Bool = false) {
        guard let site = site(for: target.model.flows[flow].target, from: anchor) else { return }
        tokens.append((site, flow, stays))
    }

    /// Starts a new parallel branch in the innermost active scope around it.
    fileprivate mutating func addBranch(_ flow: Int) {
        let first = target.model.flows[flow].target
        for scope in target.model.scopes(around: first) {
            let hosts = kept.filter { $0.kind != .multiInstanceBody && counterpart(of: $0) == scope }
            guard let host = hosts.first else { continue }
            if hosts.count == 1, host.kind.isFlowScope, host.letsInsideGoOn {
                return addToken(on: flow, anchor: host.key)
            }
            guard host.letsInsideGoOn else { return }
            let id = target.model.elements[first].id
            return violations.add(
                .scope,
                id,
                "The branch to '\(id)' cannot be started, because '\(host.elementID)' is active more than once"
            )
        }
    }

    /// The markings after the change.
    var markings: [Marking] {
        var list = MarkingList()
        var created: Set<Site> = []
        func add(to site: Site, _ body: (inout Marking) -> Void) {
            guard var scope = elements[site.anchor].flatMap({ counterpart(of: $0) }) else { return }
            var outer = Site(anchor: site.anchor)
            for index in site.path {
                let inner = Site(anchor: site.anchor, path: outer.path + [index])
                if created.insert(inner).inserted { list.change(outer, scope) { $0.elements.append(index) } }
                (outer, scope) = (inner, index)
            }
            list.change(site, scope, body)
        }
        for record in kept {
            guard let site = sites[record.key], let place = counterpart(of: record) else { continue }
            add(to: site) { $0.elements.append(place) }
        }
        for token in tokens { add(to: token.site) { $0.flows.append(token.flow) } }
        return list.all
    }
}

/// The markings of scope instances, in the order in which they were first named.
private struct MarkingList {
    private(set) var all: [Marking] = []
    private var positions: [Site: Int] = [:]

    mutating func change(_ site: Site, _ scope: Int, _ body: (inout Marking) -> Void) {
        let position = positions[site] ?? all.count
        if position == all.count {
            positions[site] = position
            all.append(Marking(scope: scope))
        }
        body(&all[position])
    }
}
