import Basics
import Glibc
import JSON

/// The saved contexts of a user (`docs/internals/security.md`).
///
/// ```json
/// {"current": "prod", "contexts": {"prod": {"url": "https://a:8080,https://b:8080", "user": "ada"}}}
/// ```
struct ContextFile: Equatable, Sendable {
    var current: String?
    var contexts: [String: ClientContext] = [:]

    /// Nil for a user without a home.
    static var standardPath: String? {
        let folder = SystemInfo.environment("XDG_CONFIG_HOME") ?? SystemInfo.environment("HOME").map { "\($0)/.config" }
        return SystemInfo.environment("THALWEG_CONFIG") ?? folder.map { "\($0)/thalweg/contexts.json" }
    }

    /// A command's effective context. In order of precedence: its options, a named context, the environment, and the
    /// current context. The current context applies only to its own nodes, so that its secrets never go to another
    /// server.
    func choose(
        named name: String?,
        options: ClientContext,
        environment: ClientContext
    ) throws(ClientFailure) -> ClientContext {
        if let name { return options.over(try self.context(name).over(environment)) }
        let given = options.over(environment)
        guard let current else { return given }
        let saved = try self.context(current)
        let own = try saved.addresses()
        let wanted = given.url == nil ? own : try given.addresses()
        return wanted.allSatisfy(own.contains) ? given.over(saved) : given
    }

    func context(_ name: String) throws(ClientFailure) -> ClientContext {
        if let context = self.contexts[name] { return context }
        let hint = NearestWord.hint(for: name, among: self.contexts.keys.sorted())
        throw .usage("there is no context '\(name)'. \(hint ?? "Save it with: thalweg context set \(name) --url URL")")
    }

    /// Empty where there is no file, or none that this user may look at.
    static func load(_ path: String? = standardPath) throws(ClientFailure) -> ContextFile {
        var facts = stat()
        guard let path, stat(path, &facts) == 0 else { return ContextFile() }
        guard facts.st_mode & 0o077 == 0 else {
            throw .usage("other users can access \(path); run: chmod 600 \(path)")
        }
        let document = try JSONText.object(try FileContents.read(path, limit: 1 << 20), from: path)
        var file = ContextFile(current: document.member("current")?.stringValue)
        let contexts = document.member("contexts")?.objectValue ?? JSONObject()
        for name in contexts.keys {
            guard let context = ClientContext(document: contexts[name] ?? .null) else {
                throw .usage(
                    "In context '\(name)' of \(path), url, caFile, certFile, keyFile, tenant, user, password and token "
                        + "must be strings, and no other key is allowed"
                )
            }
            file.contexts[name] = context
        }
        return file
    }

    func save(_ path: String? = standardPath) throws {
        guard let path else {
            throw ClientFailure.usage("there is no place to save contexts; set HOME or THALWEG_CONFIG")
        }
        var (document, contexts) = (JSONFields(texts: ["current": self.current]), JSONFields())
        for name in self.contexts.keys.sorted() { contexts[name] = self.contexts[name]?.document }
        document["contexts"] = contexts.value
        try PrivateFile.replace(path, with: document.value)
    }
}
