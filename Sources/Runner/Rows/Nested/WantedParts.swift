/// Which descendants of an XML element a job reads. It may name more than are read, but never fewer.
final class WantedParts {
    var isWhole = false
    /// By `key(for:)`.
    private(set) var children: [String: WantedParts] = [:]

    /// The same for all spellings that can match a name.
    static func key(for name: String) -> String { Layout.joinedForm(of: String(name.trimmingPrefix("@"))) }

    func child(_ name: String) -> WantedParts {
        let key = Self.key(for: name)
        if let known = children[key] { return known }
        let new = WantedParts()
        children[key] = new
        return new
    }

    /// Adds a step with what its filters read.
    func add(_ step: FieldPath.Step) -> WantedParts {
        let part = child(step.local)
        for case .has(let path, let text) in step.filters { part.add(path, isRead: text != nil) }
        return part
    }

    /// - Parameter isRead: false if only the existence of its end counts.
    func add(_ path: FieldPath, isRead: Bool) {
        let end = path.steps.reduce(self) { $0.add($1) }
        end.isWhole = end.isWhole || isRead
    }
}
