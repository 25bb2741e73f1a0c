/// A deployed file that the worker of a job needs (`zeebe:linkedResource`).
package struct LinkedResource: Hashable, Sendable {
    package var resourceID: String
    /// Passed on to the worker, like the name; it means nothing to the engine.
    package var resourceType: String
    package var linkName: String
    package var bindingType: BindingType
    package var versionTag: String?

    package init(
        resourceID: String,
        resourceType: String,
        linkName: String,
        bindingType: BindingType,
        versionTag: String?
    ) {
        self.resourceID = resourceID
        self.resourceType = resourceType
        self.linkName = linkName
        self.bindingType = bindingType
        self.versionTag = versionTag
    }
}

extension ProcessModel {
    /// The resources that must be deployed together with this process, and the elements that link them.
    package var resourcesBoundToDeployment: [(elementID: String, resourceID: String)] {
        var found: [(elementID: String, resourceID: String)] = []
        for element in elements {
            for case .links(let links) in element.job?.settings.map(\.form) ?? [] {
                for link in links where link.bindingType == .deployment { found.append((element.id, link.resourceID)) }
            }
        }
        return found
    }
}
