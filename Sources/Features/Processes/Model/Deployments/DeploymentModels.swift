import BPMNModel
import Records

/// A process of a deployment, and whether it gets a new version.
struct DeployedModel {
    /// The file's position in the deployment.
    let resource: Int
    let model: ProcessModel
    let latest: DefinitionRecord?
    /// The file is the one that the latest version came from, byte for byte.
    let isUnchanged: Bool
    /// Neither the file nor its bindings changed, so its latest version stays.
    var keepsVersion: Bool
}

extension ProcessModel {
    /// What a definition stores as `connectorRules`. Older versions keep the defaults that they were deployed with.
    var connectorRules: Int32? { hasConnectors ? 3 : nil }
}

/// Calls with the binding `deployment` refer to processes of the same deployment. So an unchanged file gets a new
/// version together with a changed one that it calls in this way, or that calls it, directly or through others.
enum DeploymentBinding {
    /// Refuses calls of processes that are not in the deployment.
    static func check(_ models: [DeployedModel]) throws {
        let ids = Set(models.map { TextID($0.model.id) })
        var faults: [String] = []
        for deployed in models {
            for element in deployed.model.elements {
                guard case .literal(let id)? = boundProcess(of: element), !ids.contains(TextID(id)) else { continue }
                faults.append(
                    "Process '\(id)' is not in the same deployment, but call activity '\(element.id)' of process "
                        + "'\(deployed.model.id)' calls it with the binding 'deployment'. Send its file along, or "
                        + "choose another binding"
                )
            }
        }
        guard faults.isEmpty else { throw Rejection(.invalidArgument, faults.joined(separator: "\n")) }
    }

    /// Refuses links to files that are not in the deployment, and gives a new version to a process whose file is newer.
    static func link(_ models: inout [DeployedModel], to files: [FileVersionRecord]) throws {
        var faults: [String] = []
        for (position, deployed) in models.enumerated() {
            for element in deployed.model.elements {
                for (kind, link) in element.resourceLinks where link.bindingType == .deployment {
                    // An expression may name any of them.
                    var bound = files.filter { $0.kind == kind }
                    if case .literal(let id) = link.id {
                        bound = bound.filter { $0.resourceID.hasSameBytes(as: id) }
                        if bound.isEmpty {
                            faults.append(
                                "The \(kind.noun) '\(id.prefix(200))' is not in the same deployment, but "
                                    + "'\(element.id)' of process '\(deployed.model.id)' links it with the binding "
                                    + "'deployment'. Send it along, or choose another binding"
                            )
                        }
                    }
                    if let latest = deployed.latest, bound.contains(where: { latest.deploymentKey < $0.deploymentKey })
                    {
                        models[position].keepsVersion = false
                    }
                }
            }
        }
        guard faults.isEmpty else { throw Rejection(.invalidArgument, faults.prefix(100).joined(separator: "\n")) }
    }

    /// Also gives a new version to processes that are bound to a new one.
    static func renew(_ models: inout [DeployedModel]) {
        guard models.contains(where: { !$0.keepsVersion }), models.contains(where: \.keepsVersion) else { return }
        var sets = DisjointSets(count: models.count)
        let positions = Dictionary(models.enumerated().map { (TextID($0.element.model.id), $0.offset) }) { first, _ in
            first
        }
        for (position, deployed) in models.enumerated() {
            for element in deployed.model.elements {
                switch boundProcess(of: element) {
                case .literal(let id):
                    if let other = positions[TextID(id)] { sets.join(position, other) }
                case .feel:
                    // It may call any of them.
                    for other in models.indices { sets.join(position, other) }
                case nil: continue
                }
            }
        }
        let renewed = Set(models.indices.filter { !models[$0].keepsVersion }.map { sets.root(of: $0) })
        for position in models.indices where renewed.contains(sets.root(of: position)) {
            models[position].keepsVersion = false
        }
    }

    private static func boundProcess(of element: Element) -> ModelExpression? {
        element.calledElement.flatMap { $0.bindingType == .deployment ? $0.processID : nil }
    }
}

/// A union-find structure over positions.
private struct DisjointSets {
    private var parents: [Int]

    init(count: Int) { self.parents = Array(0..<count) }

    func root(of position: Int) -> Int {
        var root = position
        while parents[root] != root { root = parents[root] }
        return root
    }

    mutating func join(_ left: Int, _ right: Int) {
        let (left, right) = (root(of: left), root(of: right))
        parents[max(left, right)] = min(left, right)
    }
}
