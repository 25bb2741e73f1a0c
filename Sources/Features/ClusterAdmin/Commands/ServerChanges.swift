/// What this release changes for a server with certain options.
enum ServerChanges {
    /// - Parameter options: those of `serve`, by their names without dashes.
    static func affecting(_ options: [String: [String]]) -> [DefaultChange] {
        let hasLogins = options["auth"]?.contains("true") == true
        let checks = [
            (ownUser, !hasLogins && options["insecure"]?.last != "true"),
            (ownRunner, hasLogins && options["runner"]?.last == "true"),
            (lakeClosed, options["lake"]?.contains { !$0.hasPrefix("s3://") } == true),
        ]
        return checks.filter(\.1).map(\.0)
    }

    private static let ownUser = DefaultChange(
        "server-own-user",
        "A server without logins serves only its own user, root and the package's runner, and no proxy.",
        remedy: "For other clients, turn on --auth and give them tokens, or add --insecure."
    )

    private static let ownRunner = DefaultChange(
        "server-own-runner",
        "The own runner of a node with logins runs shell jobs and plug-ins only where bubblewrap works.",
        remedy: "It does not in the node's systemd unit. Use the unit thalweg-runner there."
    )

    private static let lakeClosed = DefaultChange(
        "server-lake",
        "Only the owner and the group of the lake's folder may read it.",
        remedy: "Add your analysts to that group."
    )
}
