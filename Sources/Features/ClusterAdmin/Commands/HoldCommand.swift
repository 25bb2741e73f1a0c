import CommandLineClient
import CommandParsing
import JSON

struct HoldCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "hold",
        abstract: "Show or lift the hold of a restored, cloned or replaced cluster.",
        discussion: """
            A held cluster starts no scheduled or triggered runs, hands out no jobs, sends no webhooks, and writes no \
            backups, lake or object store. That keeps a copy from doing its original's work a second time. Of its \
            alarms it sends only 'held', and a trial sends none.

            Example:
              thalweg hold
            """,
        subcommands: [HoldShowCommand.self, HoldLiftCommand.self],
        defaultSubcommand: HoldShowCommand.self
    )
}

struct HoldShowCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Show whether the cluster is held, and why.",
        discussion: """
            Example:
              thalweg hold show

            With --json one JSON document is printed, with the fields isHeld, cause, reason and originalClusterId.
            """
    )

    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.perform { session in
            let hold = try await session.connection.send(.hold)
            let reason = hold.read(as: HoldMessage.self).reason
            try session.show(hold) { [TerminalText.sanitized(reason ?? "nothing is held")] }
        }
    }
}

struct HoldLiftCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "lift",
        abstract: "Let a held cluster act on the world.",
        discussion: """
            First stop the cluster that this one is a copy of, or the site that has taken over. Otherwise both run \
            the same schedules and jobs. It takes effect on all nodes, and cannot be undone. After a recovery, or a \
            restore whose hold has ended by itself, it keeps the hold from returning with the original.

            Examples:
              thalweg hold lift
              thalweg hold lift --retire-original

            With --json one JSON document is printed, with the fields wasHeld and unreachedNodes, and with \
            --retire-original also retiredIn and isSigned.
            """
    )

    @Flag(help: "After a restore or recovery: make the old cluster hold itself. 'hold lift' there undoes that.")
    var retireOriginal = false

    @Option(
        help: ArgumentHelp("With --retire-original: skip the prompt by giving the old cluster's id.", valueName: "id")
    )
    var confirm: String?

    @OptionGroup var common: CommonOptions

    func validate() throws {
        guard retireOriginal || confirm == nil else { throw ValidationError("--confirm requires --retire-original.") }
    }

    func run() async throws {
        try await common.perform { session in
            var original: String?
            if retireOriginal {
                original = try confirmedOriginal(of: await session.connection.send(.hold).read(as: HoldMessage.self))
            }
            let answer = try await session.connection.send(.liftHold(retiring: original))
            let lifted = answer.read(as: LiftedHold.self)
            var lines = [lifted.wasHeld ? "the hold is lifted" : "nothing was held"]
            lines += lifted.unreachedNodes.map { "node \($0) did not answer, and follows when it is connected again" }
            for location in lifted.retiredIn ?? [] {
                lines.append("cluster \(original ?? "") is retired, and holds itself if it backs up to \(location)")
                lines.append("if that is this machine's own disk, the old nodes cannot see it; keep them off")
            }
            if lifted.isSigned == false {
                lines.append("this server has no backup key or secrets key, so an original that has one ignores that")
            }
            try session.show(answer) { [lines] in lines.map(TerminalText.sanitized) }
        }
    }

    private func confirmedOriginal(of hold: HoldMessage) throws -> String {
        // The server says why it refuses.
        guard let id = hold.originalClusterID.map(TerminalText.sanitized), hold.cause != "TRIAL"
        else { return confirm ?? "" }
        guard confirm ?? (common.isJSON ? nil : Console.answer(to: "To retire cluster \(id), type its id: ")) == id
        else {
            throw ClientFailure.usage("not confirmed, so nothing was changed; type the id, or add --confirm \(id)")
        }
        return id
    }
}
