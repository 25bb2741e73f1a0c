import ArgumentParser

/// How a server keeps objects.
struct ObjectOptions: ParsableArguments {
    @Option(
        name: .long,
        help: ArgumentHelp(
            "How long the content of a large object stays on the disks after it was deleted, for downloads and backups "
                + "under way.",
            valueName: "duration"
        )
    )
    var objectGrace = "15m"

    func validate() throws { _ = try grace() }

    func grace() throws -> Duration {
        guard let duration = ServeCommand.duration(objectGrace), duration <= .seconds(30 * 86_400) else {
            throw ValidationError(
                "Expected a duration like 15m, up to 30d, for --object-grace, but got '\(objectGrace)'."
            )
        }
        return duration
    }
}
