import CommandLineClient
import CommandParsing
import JSON

struct ClusterStatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Show the cluster's health, members and Raft groups.",
        discussion: """
            This is the view of the node that you connect to. If in doubt, check another node too.

            HEALTHY: no problems. DEGRADED: requests are served, but a member is down, is behind or is not known to \
            have the data, the cluster is held, or something else needs attention. UNHEALTHY: a group has no leader \
            or can commit nothing, or this node takes no commands.

            It says how many nodes may fail, whichever they are, before some group stops. With several groups that \
            depends on their replicas, which "thalweg cluster groups balance --replicas" sets.

            BEHIND is a member's replication lag in log entries, or "-" if that is unknown, and CLOCK its clock \
            offset. DIGEST is a checksum of the state at the log entry under AS OF: nodes that show the same entry \
            must show the same digest.

            The exit code is 1 if the cluster is unhealthy or the server is unreachable, and with --strict also if it \
            is degraded.

            Example:
              thalweg cluster status --server http://10.0.0.1:8080

            With --json one JSON document is printed, with the fields url, verdict, findings, survivableLosses, \
            status and members; with several groups also placement.
            """
    )

    @Flag(name: .customLong("strict"), help: "Treat a degraded cluster as a failure, too.")
    var isStrict = false

    @OptionGroup var watch: WatchOption
    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.perform(watch) { session in
            var view: ClusterView
            do {
                view = try await session.clusterView()
                if view.verdict == nil {
                    view.verdict = try await ServerVerdict(askingPlainly: session.connection)
                    view.verdict?.findings += ServerVerdict.findings(in: view.status.judged)
                }
            } catch let failure as ClientFailure {
                // As with `status`: one code for an unhealthy cluster, whatever the reason.
                throw ClientFailure(code: .refused, message: failure.message, status: failure.status)
            }
            // The verdict does not depend on it.
            if view.hasSeveralGroups { view.placement = try? await session.placement().document }
            try session.show(view.document) { [view] in
                view.lines(width: session.terminal.width, style: session.terminal.style)
            }
            if view.verdict?.isFailure(isStrict: isStrict) != false {
                throw ClientFailure(code: .refused, message: "")
            }
        }
    }
}

struct ClusterMembersCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "members",
        abstract: "List the cluster's members.",
        discussion: """
            Example:
              thalweg cluster members --server http://10.0.0.1:8080

            With --json the server's response is printed as one JSON document.
            """
    )

    @OptionGroup var watch: WatchOption
    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.perform(watch) { session in
            let members = try await session.connection.send(.clusterMembers)
            let view = ClusterView(address: session.connection.address.base, status: .null, members: members)
            try session.show(members) {
                view.memberLines(width: session.terminal.width, style: session.terminal.style)
            }
        }
    }
}

struct ClusterIDCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "id",
        abstract: "Print the id of the cluster, or of a single server.",
        discussion: """
            Examples:
              thalweg cluster id
              thalweg certs create-ca --out ca --cluster-id "$(thalweg cluster id)"
            """
    )

    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.perform { session in
            let digits = TerminalText.sanitized(try await session.connection.send(.clusterStatus).text("clusterId"))
            let id = String(repeating: "0", count: max(0, 16 - digits.count)) + digits
            try session.show(JSONFields(texts: ["clusterId": id]).value) { [id] }
        }
    }
}

struct ClusterAddCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "add",
        abstract: "Add a node as a learner (a non-voting member).",
        discussion: """
            Usually "thalweg cluster join" on the new node does this for you. Node ids are never reused: the \
            replacement for a lost node needs a new id.

            Example:
              thalweg cluster add 4=10.0.0.4:9301 --server http://10.0.0.1:8080

            With --json one JSON document is printed.
            """
    )

    @Argument(
        help: ArgumentHelp(
            "The new node's id, and the address at which other nodes reach it.",
            valueName: "node=host:port"
        ),
        transform: MemberArgument.argument
    )
    var member: MemberArgument

    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.perform { session in
            let node = member.node
            try await session.connection.send(.addMember(node, address: member.address))
            try session.confirm(
                node,
                "added",
                "node \(node) at \(member.address) is a learner; start it, then: thalweg cluster promote \(node)"
            )
        }
    }
}

struct ClusterPromoteCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "promote",
        abstract: "Promote a learner to voter, once it has caught up.",
        discussion: """
            Waits until the learner is connected and has caught up, because a lagging voter would delay commits. \
            Promoting a voter does nothing.

            Examples:
              thalweg cluster promote 4 --server http://10.0.0.1:8080
              thalweg cluster promote 4 --no-wait

            With --json one JSON document is printed.
            """
    )

    @Argument(help: ArgumentHelp("The learner's id.", valueName: "node"), transform: NodeArgument.argument)
    var node: NodeArgument

    @Option(
        help: ArgumentHelp("How long to wait for it to catch up.", valueName: "duration"),
        transform: DurationArgument.argument
    )
    var timeout = DurationArgument(milliseconds: 600_000)

    @Flag(name: .customLong("no-wait"), help: "Fail immediately if it has not caught up.")
    var isImpatient = false

    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.perform { session in
            try await session.promote(node, within: isImpatient ? nil : timeout.duration)
        }
    }
}

struct ClusterRemoveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove",
        abstract: "Remove a member permanently.",
        discussion: """
            Use this for a lost or retired node. Its id and data folder cannot be used again: a replacement joins with \
            a new id. A leader transfers leadership first. A removal that would leave too few connected voters is \
            rejected. The command waits until the node's replicas and its vote have moved to other nodes. If \
            you interrupt it, repeat it, or cancel the removal with "thalweg cluster groups drain --undo".

            Example:
              thalweg cluster remove 3 --server http://10.0.0.1:8080

            With --json one JSON document is printed.
            """
    )

    @Argument(help: ArgumentHelp("The member's id.", valueName: "node"), transform: NodeArgument.argument)
    var node: NodeArgument

    @Flag(name: .customLong("force"), help: "Remove it even if too few voters are connected, or only one would remain.")
    var isForced = false

    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.perform { session in
            if !isForced {
                let members = try await session.connection.send(.clusterMembers)
                let view = ClusterView(address: "", status: .null, members: members)
                if let objection = view.objection(toRemoving: node.number) {
                    throw ClientFailure.refused(
                        "\(objection); bring the others back first, or add --force if this view is wrong"
                    )
                }
                let question = "Only one voter would be left, and no second copy of the data. Remove it? (yes/no) "
                if view.leavesOneVoter(removing: node.number), Console.answer(to: question) != "yes" {
                    throw ClientFailure.refused("only one voter would be left; add --force if you want that")
                }
            }
            let access = try await session.remove(node)
            var fields = JSONFields()
            fields["nodeId"] = .integer(node.number)
            fields["result"] = .string("removed")
            fields["revokedTokens"] = access.member("revokedByRemoval")
            fields["stillHas"] = access.member("items")
            try session.show(fields.value) { ["node \(node) is removed; stop it, and do not start it again"] }
        }
    }
}

struct ClusterTransferLeaderCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "transfer-leader",
        abstract: "Transfer leadership of all groups to another voter.",
        discussion: """
            Use this before maintenance, or to rehearse a failover. No data is lost. A node that shuts down gracefully \
            transfers leadership automatically.

            Examples:
              thalweg cluster transfer-leader --server http://10.0.0.1:8080
              thalweg cluster transfer-leader --to 2

            With --json one JSON document is printed.
            """
    )

    @Option(
        help: ArgumentHelp("The new leader. Default: the most up-to-date voter.", valueName: "node"),
        transform: NodeArgument.argument
    )
    var to: NodeArgument?

    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.perform { session in
            let clock = ContinuousClock()
            let start = clock.now
            _ = try await session.withProgress({ "handing over" }) {
                try await session.connection.send(.transferLeadership(to: to))
            }
            let milliseconds = start.duration(to: clock.now).wholeMilliseconds
            let members = ClusterView.members(try await session.connection.send(.clusterMembers))
            let leaders = members.filter { !$0.leads.isEmpty }.map { $0.node }
            var fields = JSONFields()
            fields["result"] = .string("transferred")
            fields["milliseconds"] = .integer(milliseconds)
            fields["leaders"] = .array(leaders.map { .integer($0) })
            try session.show(fields.value) {
                let names = leaders.map { "node \($0)" }.joined(separator: " and ")
                return ["handed over within \(milliseconds) ms" + (names.isEmpty ? "" : "; \(names) leads")]
            }
        }
    }
}
