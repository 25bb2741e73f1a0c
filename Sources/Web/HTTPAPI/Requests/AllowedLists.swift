// Callers that still pass a list of properties. The route's `takes:` decides, and the list is ignored.

extension Call {
    package func object(allowed: [String], isRequired: Bool = true) throws(Problem) -> RequestObject {
        try self.object(isRequired: isRequired)
    }
}

extension RequestObject {
    package func objects(_ name: String, allowed: [String], limit: Int) throws(Problem) -> [RequestObject]? {
        try self.objects(name, limit: limit)
    }

    package func object(_ name: String, allowed: [String]?) throws(Problem) -> RequestObject? { try self.object(name) }
}
