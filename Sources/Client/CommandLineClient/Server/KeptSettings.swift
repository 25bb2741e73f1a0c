package import JSON

/// A command that changes a resource sends the stored settings with its own, because `PUT` replaces them all.
extension JSONFields {
    /// Adds the stored value of each setting that was neither given nor unset.
    ///
    /// - Parameters:
    ///   - settings: by their options, without dashes, each with its member.
    ///   - unset: the options whose settings go back to their defaults.
    package mutating func keep(_ settings: [(option: String, member: String)], of stored: JSONValue?, unset: [String])
        throws(ClientFailure)
    {
        for (option, member) in settings {
            guard unset.contains(option) else {
                self[member] = self[member] ?? stored?.member(member)
                continue
            }
            guard self[member] == nil else { throw .usage("--\(option) is both set and unset; give only one") }
        }
    }

    /// - Throws: if `--unset` names something else than these options.
    package static func check(unset: [String], among options: [String]) throws(ClientFailure) {
        guard let unknown = unset.first(where: { !options.contains($0) }) else { return }
        let known = options.isEmpty ? "it has no settings" : "choose from: " + options.joined(separator: ", ")
        throw .usage("'\(unknown)' cannot be unset; \(known)")
    }

    /// An empty list is one that was not given.
    package mutating func set(_ name: String, toAny texts: [String]) {
        self[name] = texts.isEmpty ? nil : .array(texts.map { .string($0) })
    }
}

extension Session {
    /// The response to a `GET`; nil if there is no such thing.
    package func stored(_ request: APIRequest) async throws -> JSONValue? {
        do {
            return try await self.connection.send(request)
        } catch let failure as ClientFailure where failure.status == 404 {
            return nil
        }
    }

    /// The item of this name in the tenant that a change would go to; nil if there is none.
    package func stored(_ name: String, in collection: String) async throws -> JSONValue? {
        var search = SearchRequest(collection: "/" + collection, subject: collection, root: APIRequest.ownRoot)
        search.filter = JSONFields(texts: ["name": name, "tenantId": self.connection.tenant ?? "<default>"])
        return try SearchPage(try await self.connection.send(search.page(limit: 1))).items.first
    }
}
