package import BPMNModel
import Basics
import JSON
import Records

/// Finds the version of a decision, form or file that an element is bound to.
struct LinkedResources: EnginePart, UsesExpressions {
    let core: Core<Self>

    /// - Parameter failure: the type of the incident if there is none.
    func resource(
        _ kind: ResourceKind?,
        _ link: ResourceLink,
        for active: ActiveElement,
        chain: [Key],
        failure: IncidentType
    ) throws -> FileVersionRecord {
        let definition = active.instance.process.definition
        let id = try expressions.evaluateString(link.id, "the \(kind.noun) id", in: active, chain: chain)
        let tag = try link.versionTag.map {
            try expressions.evaluateString($0, "the version tag", in: active, chain: chain)
        }
        let found = try state.newestFile(kind, id, tenantID: definition.tenantID) { file in
            switch link.bindingType {
            case .latest: file.deletedAt == nil
            case .versionTag: file.deletedAt == nil && file.versionTag == tag
            // It was in the deployment of the process, but has kept its version if it was unchanged.
            case .deployment: file.deploymentKey <= definition.deploymentKey
            }
        }
        if let found, found.deletedAt == nil { return found }
        let rest =
            switch link.bindingType {
            case .latest: "to be deployed, but it is not; deploy it"
            case .versionTag: "with version tag '\(tag ?? "")' to be deployed, but it is not; deploy it"
            case .deployment where found == nil: "in the deployment of the process, but it is not; correct the id"
            case .deployment: "as it was deployed with the process, but it was deleted; migrate the instance"
            }
        throw StepFailure(
            type: failure,
            message: "The element needs \(kind.noun) '\(id.prefix(1_024))' \(rest) and resolve the incident"
        )
    }

    /// The job header that gives a worker the keys of its resources.
    func header(of links: [LinkedResource], for active: ActiveElement) throws -> String {
        var writer = JSONWriter()
        writer.beginArray()
        for linked in links {
            let file = try resource(nil, linked.link, for: active, chain: [], failure: .resourceNotFound)
            writer.beginObject()
            writer.member("resourceKey", String(file.key.rawValue))
            writer.member("resourceType", linked.resourceType)
            writer.member("linkName", linked.linkName)
            writer.endObject()
        }
        writer.endArray()
        return String(decoding: writer.bytes, as: UTF8.self)
    }
}

extension LinkedResource {
    fileprivate var link: ResourceLink {
        ResourceLink(id: .literal(resourceID), bindingType: bindingType, versionTag: versionTag.map { .literal($0) })
    }
}

extension Element {
    /// All resources that it uses, other than processes.
    package var resourceLinks: [(kind: ResourceKind?, link: ResourceLink)] {
        var found: [(kind: ResourceKind?, link: ResourceLink)] = []
        for case .links(let links) in job?.settings.map(\.form) ?? [] {
            for linked in links { found.append((nil, linked.link)) }
        }
        if let calledDecision { found.append((.decision, calledDecision.link)) }
        if let form { found.append((form.kind, form.link)) }
        return found
    }
}
