import Basics
package import Gateway
import StateMachine

/// The path and the query of a request.
extension Call {
    /// The value of a boolean query parameter.
    package func flag(_ name: String, default standard: Bool) throws(Problem) -> Bool {
        switch self.queryValue(name)?.lowercased() {
        case nil: return standard
        case "true": return true
        case "false": return false
        case .some(let other):
            let found = Problem.quoted(other)
            throw .invalid("The query parameter '\(name)' must be 'true' or 'false', not \(found)")
        }
    }

    /// The query parameter `consistency`. With `stale`, this node responds from its local state.
    package func consistency() throws(Problem) -> ReadConsistency {
        switch self.queryValue("consistency")?.lowercased() {
        case nil, "linearizable": return .linearizable
        case "stale": return .stale
        case .some(let other):
            let found = Problem.quoted(other)
            throw .invalid("The query parameter 'consistency' must be 'linearizable' or 'stale', not \(found)")
        }
    }

    /// Rejects unknown query parameters, because a client that sends one relies on it.
    package func checkQuery(_ known: [String]) throws(Problem) {
        for pair in self.request.target.query.split(separator: "&") {
            let name = pair.prefix { $0 != "=" }
            if known.contains(where: { $0 == name }) { continue }
            let names = known.map { "'\($0)'" }.joined(separator: " or ")
            let expected = known.isEmpty ? "no query parameters" : "only \(names)"
            throw .invalid("Unknown query parameter \(Problem.quoted(name)). This operation takes \(expected)")
        }
    }

    /// The first value of a query parameter, as written; empty if it has none, nil if it is not there.
    package func queryValue(_ name: String) -> Substring? {
        for pair in self.request.target.query.split(separator: "&") {
            let parts = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            if parts.first == name[...] { return parts.count == 2 ? parts[1] : "" }
        }
        return nil
    }

    package func isDryRun() throws(Problem) -> Bool { try self.flag("dryRun", default: false) }

    /// All values of a query parameter, which may be repeated or have several with commas between them.
    package func queryValues(_ name: String) -> [String] {
        self.request.target.query.split(separator: "&").filter { $0.hasPrefix(name + "=") }.flatMap { pair in
            PercentEncoding.decode(pair.dropFirst(name.count + 1).utf8).split(
                separator: ",",
                omittingEmptySubsequences: false
            )
            .map(String.init)
        }
    }

    /// The first value of a query parameter.
    package func queryText(_ name: String) -> String? { self.queryValue(name).map { PercentEncoding.decode($0.utf8) } }

    package func queryNumber(_ name: String, in bounds: ClosedRange<Int64>) throws(Problem) -> Int64? {
        guard let text = self.queryText(name) else { return nil }
        guard let number = Int64(text), bounds.contains(number) else {
            throw .invalid(
                "The query parameter '\(name)' must be a number from \(bounds.lowerBound) to \(bounds.upperBound), not "
                    + "\(Problem.quoted(text))"
            )
        }
        return number
    }

    /// The tenant of the query. Any other parameter is refused: with a mistyped one the request would go to the default
    /// tenant.
    package func queriedTenantID() throws(Problem) -> String {
        try self.checkQuery(self.request.method.isRetrieval ? ["tenantId", "consistency"] : ["tenantId"])
        return try self.tenantOfQuery()
    }

    func tenantOfQuery() throws(Problem) -> String {
        let given = self.queryValues("tenantId")
        return try self.tenantID(named: given.isEmpty ? defaultTenantID : given.joined(separator: ","))
    }

    /// The segments of the path, with `%XX` decoded.
    package var segments: [String] {
        self.request.target.path.utf8.split(separator: UInt8(ascii: "/")).map(PercentEncoding.decode)
    }
}
