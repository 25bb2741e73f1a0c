import Basics

extension Shape {
    /// The query of a route that replaces something within a tenant, if the caller has seen its last change.
    package static let inTenantBasedOn = Shape.inTenant.and(["basedOn?": .name])
}

extension Call {
    /// Reads a query of the shape `inTenantBasedOn`, and refuses other parameters.
    package func conditionalQuery() throws(Problem) -> (tenantID: String, basedOn: Int64?) {
        try self.checkQuery(["tenantId", "basedOn"])
        return (try self.tenantOfQuery(), try self.basedOnDate())
    }

    /// The time of the last change that the caller has seen, in milliseconds; 0 if the thing must not exist yet.
    private func basedOnDate() throws(Problem) -> Int64? {
        guard let text = self.queryText("basedOn") else { return nil }
        if text == "none" { return 0 }
        guard let time = DateTime.milliseconds(text), time > 0 else {
            throw .invalid("'basedOn' must be the date of the last change, or 'none', not \(Problem.quoted(text))")
        }
        return time
    }
}
