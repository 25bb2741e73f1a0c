/// A context that a command saves for its user.
package struct SavedContext {
    private let name: String
    private var context: ClientContext

    /// The context of that name, or a new one.
    package init(named name: String) throws(ClientFailure) {
        self.name = name
        self.context = try ContextFile.load().contexts[name] ?? ClientContext()
    }

    package var isNew: Bool { self.context.url == nil }
    package var authorityFile: String? { self.context.authorityFile }

    package var token: String? {
        get { self.context.token }
        set { self.context.token = newValue }
    }

    /// Adds the addresses that it lacks, and makes it the current context.
    ///
    /// - Parameter user: who logs in if it has neither a token nor a user.
    package func use(addresses: [String], authorityFile: String?, user: String?) throws {
        var context = self.context
        var all = context.url?.split(separator: ",").map(String.init) ?? []
        for address in addresses where !all.contains(address) { all.append(address) }
        context.url = all.joined(separator: ",")
        context.authorityFile = authorityFile
        if context.token == nil, context.user == nil { context.user = user }
        var file = try ContextFile.load()
        file.contexts[self.name] = context
        file.current = self.name
        try file.save()
    }
}
