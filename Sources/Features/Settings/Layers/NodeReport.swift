import CommandParsing
import FeatureKit

/// What one node runs with. It has no credentials.
package struct NodeReport: Codable, Equatable, Sendable {
    package struct Item: Codable, Equatable, Sendable {
        /// Nil if the option is not given, and has no default.
        package var value: String?
        package var source: LayeredValue.Source
        package var needsRestart: Bool
    }

    /// A value that must be the same on all nodes with the same scope.
    struct Claim: Codable, Equatable, Sendable {
        var name: String
        var scope: String
        var value: String
    }

    package var site: String?
    /// By the setting's name.
    package private(set) var items: [String: Item] = [:]
    private(set) var claims: [Claim] = []
    var retentions: Retentions
    /// Why the node cannot use the cluster's newest settings.
    package var problem: String?

    /// - Parameter layers: those that the next start would use.
    package init(inForce: [String: LayeredValue], layers: OptionLayers) {
        site = layers.site
        retentions = layers.retentions
        let next = layers.values
        for declaration in layers.declarations {
            let name = declaration.name
            let isCurrent = declaration.meaning(of: inForce[name]) == declaration.meaning(of: next[name])
            let shown = isCurrent ? next[name] : inForce[name]
            let applies = layers.applies(declaration, among: inForce)
            let value = shown.map(declaration.text) ?? (applies ? declaration.defaultValue : nil)
            items[name] = Item(value: value, source: shown?.source ?? .default, needsRestart: !isCurrent)

            let agreement = declaration.traits.agreement
            guard agreement != .none, applies, shown?.source != .unknown else { continue }
            let isOfSite = agreement == .site && site != nil && layers.stored.entry(name, site: site) != nil
            // Each backup location, for example, may have its own retention.
            let place = declaration.traits.companion.flatMap { inForce[$0]?.words.last }
            claim(value, as: name, scope: "\(isOfSite ? site ?? "" : "") \(place ?? "")")
        }
    }

    package var needsRestart: Bool { items.values.contains(where: \.needsRestart) }

    /// Adds a value that other nodes must share, such as the id of a key.
    package mutating func claim(_ value: String?, as name: String, scope: String = "") {
        claims.append(Claim(name: name, scope: scope, value: value ?? "none"))
    }

    /// Leaves the node out of comparisons.
    package mutating func withdrawClaims() { claims = [] }

    /// Adds the options that a node needs to stand in for another, and that no setting keeps equal.
    ///
    /// - Parameter layers: those of the next start, so that a setting that waits for a restart is no difference.
    package mutating func claimDuties(_ layers: OptionLayers, isVoter: Bool) {
        let (values, here) = (layers.values, "site \(site ?? "")")
        for comparison in OptionTrait.Comparison.allCases {
            for name in layers.declared.names(.compared(comparison)) {
                let words = values[name].map { Set($0.words).sorted().joined(separator: " ") }
                let presence = words.map { _ in "it" }
                switch comparison {
                case .words: claim(words, as: name)
                case .wordsInSite:
                    claim(words, as: name, scope: here)
                    claim(presence, as: name)
                case .presence: claim(presence, as: name)
                case .presenceInSite: claim(presence, as: name, scope: here)
                case .presenceOnVoters: if isVoter { claim(presence, as: name) }
                }
            }
        }
    }

    /// For each option in which the nodes must agree and do not, a text that says which node has what.
    package static func differences(among reports: [UInt64: NodeReport]) -> [String: String] {
        let all = reports.sorted { $0.key < $1.key }.flatMap { node, report in
            report.claims.map { (node: node, claim: $0) }
        }
        var found: [String: String] = [:]
        for (_, own) in all where found[own.name] == nil {
            let peers = all.filter { $0.claim.name == own.name && $0.claim.scope == own.scope }
            guard Set(peers.map { SettingDeclaration.meaning(of: $0.claim.value) }).count > 1 else { continue }
            found[own.name] = peers.map { "node \($0.node) has \($0.claim.value)" }.joined(separator: ", ")
        }
        return found
    }
}

extension OptionLayers {
    /// Gives a joining node the longest retentions of the members, preferring those of its own site.
    ///
    /// - Parameter reports: empty if the members run a release that does not tell.
    package mutating func takeRetentions(of reports: [NodeReport]) {
        let near = reports.filter { $0.site == site }
        let theirs = (near.isEmpty ? reports : near).map(\.retentions)
        for declaration in declarations where declaration.traits.keepingAll != nil {
            let name = declaration.name
            guard retentions.values[name] == nil, !retentions.unknown.contains(name) else { continue }
            let known = theirs.filter { !$0.unknown.contains(name) }
            let longest = known.compactMap { $0.values[name] ?? declaration.defaultValue }.max {
                SettingDeclaration.magnitude(of: $0) ?? 0 < SettingDeclaration.magnitude(of: $1) ?? 0
            }
            if known.isEmpty {
                retentions.unknown = (retentions.unknown + [name]).sorted()
            } else if longest != declaration.defaultValue {
                retentions.values[name] = longest
            }
        }
    }
}
