import CommandLineClient
import CommandParsing
import JSON

struct ClusterGroupsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "groups",
        abstract: "List, add, move and drain the Raft groups that store process instances.",
        discussion: """
            With more than one group, each has replicas on three nodes. The cluster balances them over its members \
            automatically, one move at a time. A change continues even if you interrupt the command.

            Examples:
              thalweg cluster groups list
              thalweg cluster groups add --total 6
            """,
        subcommands: [List.self, Add.self, Drain.self, Move.self, Balance.self],
        defaultSubcommand: List.self
    )

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "Show the replicas of each group and the load of each node.",
            discussion: example("groups list --server http://10.0.0.1:8080")
        )

        @OptionGroup var watch: WatchOption
        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await common.perform(watch) { try $0.showGroups(await $0.placement()) }
        }
    }

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "add",
            abstract: "Add groups to a running cluster or single server.",
            discussion: """
                New groups receive all definitions, then their share of new instances and of the message slots, with \
                the messages in them. Running instances stay where they are. All nodes must be running. You cannot go \
                back to one group, so first read "What differs with several groups" in docs/guides/scaling.md.

                \(example("groups add --total 6"))
                """
        )

        @Option(help: ArgumentHelp("The total number of groups, at most 1024.", valueName: "number"))
        var total: Int
        @OptionGroup var waiting: PlacementWaiting
        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await waiting.change("groups", GroupGrowthRequest(total: total), common) {
                $0.creating.isEmpty && ($0.slotsToMove == 0 || $0.isPaused)
            }
        }
    }

    struct Drain: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "drain",
            abstract: "Drain and retire a group, or move all replicas off a node.",
            discussion: """
                A draining group gets no new instances, and its slots move to other groups. It is retired when its \
                last instance has ended, and stays readable. This cannot be undone, and group 1 cannot be drained.

                Use --node before long maintenance; a restart does not need it. The node stays a member of group 0 and \
                keeps serving requests, but gets no replicas until --undo.

                \(example("groups drain 3"))
                """
        )

        @Argument(help: "The group's number.")
        var group: Int?
        @Option(
            help: ArgumentHelp("Drain this node instead of a group.", valueName: "node"),
            transform: NodeArgument.argument
        )
        var node: NodeArgument?
        @Flag(help: "Allow replicas on the node again.")
        var undo = false
        @OptionGroup var waiting: PlacementWaiting
        @OptionGroup var common: CommonOptions

        func validate() throws {
            guard (group == nil) != (node == nil) else {
                throw ValidationError("Pass either a group number or --node.")
            }
            guard group == nil || !undo else {
                throw ValidationError("The draining of a group cannot be undone; add a group instead.")
            }
        }

        func run() async throws {
            if let group {
                try await waiting.change("drain-group", GroupDrainRequest(group: group), common) {
                    $0.retired.contains(group)
                }
            }
            guard let node else { return }
            try await waiting.change("drain", NodeDrainRequest(nodeID: node.number, isDraining: !undo), common) {
                undo ? $0.isSettled : $0.groups(on: node).isEmpty
            }
        }
    }

    struct Move: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "move",
            abstract: "Move one replica of a group to another node.",
            discussion: """
                The group is then pinned: until "thalweg cluster groups balance", it moves only off lost or drained \
                nodes. This also works while moves are paused.

                \(example("groups move 2 --from 1 --to 4"))
                """
        )

        @Argument(help: "The group's number.")
        var group: Int
        @Option(help: ArgumentHelp("The source node.", valueName: "node"), transform: NodeArgument.argument)
        var from: NodeArgument
        @Option(help: ArgumentHelp("The target node.", valueName: "node"), transform: NodeArgument.argument)
        var to: NodeArgument
        @OptionGroup var waiting: PlacementWaiting
        @OptionGroup var common: CommonOptions

        func run() async throws {
            let move = ReplicaMoveRequest(group: group, from: from.number, to: to.number)
            try await waiting.change("move", move, common) { placement in
                if placement.isMoving(group) { return false }
                if placement.groups(on: to).contains(group) { return true }
                throw ClientFailure.refused("the move was aborted: node \(to) is down, drained or nearly full")
            }
        }
    }

    struct Balance: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "balance",
            abstract: "Unpin all groups and rebalance them, or change the placement rules.",
            discussion: example("groups balance --replicas 5 --replace-after 30m")
        )

        @Option(help: ArgumentHelp("The replication factor: 3 or 5.", valueName: "number"))
        var replicas: Int?
        @Option(
            help: ArgumentHelp("How long a node may be down before its replicas are replaced.", valueName: "duration"),
            transform: DurationArgument.argument
        )
        var replaceAfter: DurationArgument?
        @OptionGroup var waiting: PlacementWaiting
        @OptionGroup var common: CommonOptions

        func run() async throws {
            let rules = BalanceRequest(
                replicationFactor: replicas,
                replaceAfterMilliseconds: replaceAfter?.milliseconds
            )
            try await waiting.change("balance", rules, common) { $0.isSettled }
        }
    }
}

struct ClusterPlanCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "plan",
        abstract: "Show current and planned moves of replicas and slots, and what blocks them.",
        discussion: example("plan --wait 10m")
    )

    @Option(
        help: ArgumentHelp(
            "Wait up to this long until all moves are done and the members have the data, then fail.",
            valueName: "duration"
        ),
        transform: DurationArgument.argument
    )
    var wait: DurationArgument?
    @OptionGroup var watch: WatchOption
    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.perform(watch) { try $0.showPlan(await $0.placement(within: wait) { $0.isAtRest }) }
    }
}

struct ClusterPauseMovesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pause-moves",
        abstract: "Pause all moves of replicas and slots, even off lost nodes.",
        discussion: "Moves in progress are completed.\n\n" + example("pause-moves")
    )

    @OptionGroup var common: CommonOptions

    func run() async throws { try await common.perform { try await $0.pauseMoves(true) } }
}

struct ClusterResumeMovesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resume-moves",
        abstract: "Resume moves of replicas and slots.",
        discussion: example("resume-moves")
    )

    @OptionGroup var common: CommonOptions

    func run() async throws { try await common.perform { try await $0.pauseMoves(false) } }
}

private func example(_ arguments: String) -> String {
    "Example:\n  thalweg cluster \(arguments)\n\nWith --json the placement is printed as one JSON document."
}

/// Whether a command that changes the placement waits until the change is complete.
struct PlacementWaiting: ParsableArguments {
    @Option(
        help: ArgumentHelp("How long to wait for the change to complete.", valueName: "duration"),
        transform: DurationArgument.argument
    )
    var timeout = DurationArgument(milliseconds: 3_600_000)
    @Flag(name: .customLong("no-wait"), help: "Return as soon as the cluster has accepted the change.")
    var isImpatient = false

    fileprivate func change(
        _ action: String,
        _ body: some JSONConvertible,
        _ common: CommonOptions,
        until isDone: @escaping @Sendable (Placement) throws -> Bool
    ) async throws {
        let request = APIRequest.changePlacement(action, body)
        try await common.perform { session in
            _ = try await session.withProgress({ "changing the placement" }) {
                try await session.connection.send(request)
            }
            try session.showGroups(await session.placement(within: isImpatient ? nil : timeout, until: isDone))
        }
    }
}
