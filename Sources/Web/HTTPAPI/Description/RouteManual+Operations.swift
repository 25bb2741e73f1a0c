import ProcessEngine

extension Shape {
    /// The id of a node.
    static let node = Shape.integer(in: 1...Int64(Int32.max))
}

/// The server, its cluster, and alarms.
extension RouteManual {
    private static let backups: Shape = [
        "directory": .text, "requested started finished copiedBytes": .integer,
        "failure archiveFailure": .text.orNull, "archivedUntil": .date.orNull,
        "items": [["name": .text, "time": .date, "bytes": .integer]],
    ]

    static let server: [String: RouteManual] = [
        "GET topology": .init(
            "Get the cluster's nodes and groups",
            gives: [
                "brokers": [
                    [
                        "nodeId port": .integer, "brokerId host version": .text,
                        "partitions": [["partitionId": .integer, "role health state": .text]],
                    ]
                ],
                "clusterId gatewayVersion lastCompletedChangeId": .text,
                "clusterSize partitionsCount replicationFactor": .integer,
            ]
        ),
        "GET status": .init("Ask whether this node takes commands"),
        "GET license": .init(
            "Get the license, of which Thalweg needs none",
            gives: ["validLicense isCommercial": .boolean, "licenseType": .text, "expiresAt": .null]
        ),
        "GET system/configuration": .init(
            "Get how the server is set up",
            gives: [
                "jobMetrics": [
                    "enabled": .boolean, "exportInterval": .text,
                    "maxWorkerNameLength maxJobTypeLength maxTenantIdLength maxUniqueKeys": .integer,
                ],
                "components": ["active": [.text]],
                "deployment": ["isMultiTenancyEnabled": .boolean, "maxRequestSize": .integer],
                "authentication": ["canLogout isLoginDelegated": .boolean], "cloud": ["stage": .null],
            ]
        ),
        "PUT clock": .init("Move the time on, on a server with --test-clock", takes: ["timestamp": .integer(from: 0)]),
        "POST clock/reset": .init("Does nothing: the clock goes on from where it was moved"),
        "GET ~/live": .init("Ask whether the process answers", answers: [.other("text/plain")]),
        "GET ~/ready": .init("Ask whether this node takes commands", answers: [.other("text/plain")]),
        "GET /metrics": .init("Get the metrics for Prometheus", answers: [.other("text/plain")]),
        "POST ~/echo": .init("Read a body and do nothing, for benchmarks", takes: .anything),
        "GET ~/backups": .init("List this node's backups", gives: backups),
        "POST ~/backups": .init("Have this node take a backup", takes: [:], gives: backups),
        "GET ~/quarantine": .init(
            "List what is not executed any more",
            gives: [
                "items": [
                    [
                        "group": .integer, "subject title reason": .text, "liftedBy": .text.orNull,
                        "incidentKey": .key.orNull, "quarantinedAt": .date,
                    ]
                ]
            ]
        ),
        "POST ~/quarantine/lift": .init(
            "Let something in quarantine be executed again",
            takes: ["group?": .integer(in: 0...4_095), "subject": .name]
        ),
    ]

    // MARK: Cluster

    private static let status: Shape = [
        "clusterId version state": .text, "nodeId featureLevel supportedFeatureLevel": .integer,
        "notReadyReason lagReason stateReason": .text.orNull, "heldBackBy": [.integer],
        "groups": [
            [
                "group term commitIndex appliedIndex behind digestIndex confirmedIndex": .integer, "role state": .text,
                "isHealthy": .boolean, "leader leaderSilenceMilliseconds": .integer.orNull,
                "digest stateReason": .text.orNull,
            ]
        ],
    ]

    private static let member: Shape = [
        "nodeId electionPriority?": .integer, "address role site?": .text, "votesIn? leads": [.integer],
        "groups": [["group": .integer, "role": .text]], "isConnected": .boolean, "lag": [["group entries": .integer]],
        "clockOffsetMilliseconds": .integer.orNull,
    ]

    private static let placement: Shape = [
        "version replicationFactor slotsToMove leadersToMove": .integer, "isSettled isPaused": .boolean,
        "replaceAfterMilliseconds": .integer.orNull, "obstacles": [.text],
        "groups": [
            [
                "group slots": .integer, "state": .text, "leader": .integer.orNull, "voters learners": [.integer],
                "isPinned": .boolean,
            ]
        ],
        "nodes": [["nodeId replicas leads": .integer, "state": .text]],
        "moves": [
            [
                "group": .integer, "from to": [.integer], "state": .text,
                "behind copiedBytes totalBytes": .integer.orNull,
            ]
        ],
        "slotMoves": [["firstSlot slots from to": .integer, "state": .text]],
    ]

    private static let differentRow: Shape = [
        "key": .text, "missingOn": [.integer],
        "fields": [["field": .text, "values": [["nodeId": .integer, "value": .text]]]],
    ]

    private static let comparison: Shape = [
        "comparisonId step": .text, "isRunning": .boolean, "group rowsRead": .integer,
        "groups": [
            [
                "group": .integer, "verdict": .words(["same", "different", "incomparable"]), "reason?": .text,
                "index": .integer.orNull, "majority": [.integer], "endedInstancesDiffer": .boolean,
                "members": [["nodeId": .integer, "matchesOwnDigest": .boolean.orNull, "absence": .text.orNull]],
                "tables": [["table": .text, "moreRows unreadRanges": .integer, "rows": [differentRow]]],
            ]
        ],
    ]

    private static let sighting: Shape = [
        "nodeId": .integer, "site version": .text.orNull, "role state": .text,
        "sees": [["nodeId": .integer, "state": .text, "roundTripMicroseconds": .integer.orNull]],
        "groups": [["group term commitIndex appliedIndex behind commands": .integer, "leader": .boolean]],
    ]

    private static let groupNumber = Shape.integer(in: 1...Int64(GroupCounts.limit))

    static let cluster: [String: RouteManual] = [
        "GET ~/nodes": .init(
            "List all nodes as this one sees them",
            gives: ["seenBy": .integer, "quorum": .boolean, "items": [sighting]]
        ),
        "GET ~/cluster/status": .init("Get this node's view of each group", gives: status),
        "GET ~/cluster/members": .init("List the members", gives: ["items": [member]]),
        "POST ~/cluster/members": .init("Add a node as a learner", takes: ["nodeId": .node, "address": .name]),
        "POST ~/cluster/members/{nodeId}/promote": .init("Give a learner its vote", takes: [:]),
        "DELETE ~/cluster/members/{nodeId}": .init("Remove a member"),
        "POST ~/cluster/transfer-leadership": .init("Hand the leadership over", takes: ["nodeId?": .node]),
        "POST ~/cluster/choose-state": .init("Say whose state is right in a dispute", takes: ["nodeId": .node]),
        "POST ~/cluster/comparison": .init(
            "Begin to compare the members' states",
            takes: [
                "nodes?": [.matching("^[0-9]+$")], "rows?": .integer(in: 1...1_000),
                "timeoutSeconds?": .integer(in: 1...600),
            ],
            gives: .named("Comparison", comparison)
        ),
        "GET ~/cluster/comparison": .init("Get this node's last comparison", gives: .named("Comparison", comparison)),
        "GET ~/cluster/placement": .init("Get which nodes have which groups", gives: placement),
        "POST ~/cluster/placement/groups": .init("Raise the number of groups", takes: ["total": groupNumber]),
        "POST ~/cluster/placement/move": .init("Move a replica", takes: ["group": groupNumber, "from to": .node]),
        "POST ~/cluster/placement/drain": .init(
            "Move all replicas off a node, or stop that",
            takes: ["nodeId": .node, "isDraining?": .boolean]
        ),
        "POST ~/cluster/placement/drain-group": .init("Empty a group and retire it", takes: ["group": groupNumber]),
        "POST ~/cluster/placement/balance": .init(
            "Spread the replicas evenly",
            takes: ["replicationFactor?": .integer(in: 3...5), "replaceAfterMilliseconds?": .integer(from: 0)]
        ),
        "POST ~/cluster/placement/pause": .init("Pause all moves, or let them go on", takes: ["isPaused?": .boolean]),
    ]

    // MARK: Alarms

    private static let silence: Shape = ["match comment": .text, "startsAt endsAt": .date]

    private static let alarm: Shape = [
        "id kind source severity state summary nextStep runbook": .text, "present noQuorum": .boolean,
        "count": .integer, "inhibitedBy": .text.orNull, "firstSeen lastSeen acknowledgedAt clearedAt": .date.orNull,
        "notified": [.text],
    ]

    static let alarms: [String: RouteManual] = [
        "GET ~/alarms": .init(
            "List alarms and silences",
            query: ["all?": .boolean],
            gives: ["items": [alarm], "silences": [silence], "channels": [.text], "noQuorum": .boolean]
        ),
        "GET ~/alarms/stream": .init("Follow the list of alarms", answers: [.other("text/event-stream")]),
        "GET ~/alarms/history": .init(
            "List what has happened to alarms",
            gives: ["items": [["sequence": .integer, "time": .date, "event subject text": .text]]]
        ),
        "POST ~/alarms/acknowledge": .init("Acknowledge an alarm", takes: ["id": .name, "comment?": .text]),
        "POST ~/alarms/silence": .init(
            "Silence the alarms that match a pattern",
            takes: ["match": .name, "startsAt?": .date, "seconds": .integer(in: 1...31_536_000), "comment?": .text],
            gives: silence
        ),
        "POST ~/alarms/unsilence": .init("End a silence", takes: ["match": .name]),
        "POST ~/alarms/test": .init("Send a test message through a channel", takes: ["channel": .name]),
    ]
}
