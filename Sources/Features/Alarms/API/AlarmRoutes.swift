import Alarms
import Basics
import Gateway
package import HTTPAPI
import JSON
import StateMachine
import System

/// Alarms, their history and silences. They are read from the local node, which needs no quorum.
enum AlarmRoutes {
    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/alarms",
            "List alarms and silences",
            needs: .monitoring,
            query: ["all?": .boolean],
            gives: AlarmsAndSilences.shape,
            note: "`all` includes cleared alarms",
            handler: list
        ),
        Route(
            .GET,
            "/thalweg/v1/alarms/stream",
            "Follow the list of alarms",
            needs: .cluster(.readSystem),
            answers: [.other("text/event-stream")],
            note: "Each event is named `alarms` and has the whole list",
            handler: stream
        ),
        Route(
            .GET,
            "/thalweg/v1/alarms/history",
            "List what has happened to alarms",
            needs: .cluster(.readSystem),
            gives: ItemList<AlarmHistoryLine>.shape,
            handler: history
        ),
        Route(
            .POST,
            "/thalweg/v1/alarms/acknowledge",
            "Acknowledge an alarm",
            needs: .cluster(.updateSystem),
            takes: AlarmAcknowledgement.shape,
            handler: acknowledge
        ),
        Route(
            .POST,
            "/thalweg/v1/alarms/silence",
            "Silence the alarms that match a pattern",
            needs: .cluster(.updateSystem),
            takes: SilenceRequest.shape,
            gives: ListedSilence.shape,
            handler: silence
        ),
        Route(
            .POST,
            "/thalweg/v1/alarms/unsilence",
            "End a silence",
            needs: .cluster(.updateSystem),
            takes: UnsilenceRequest.shape,
            handler: unsilence
        ),
        Route(
            .POST,
            "/thalweg/v1/alarms/test",
            "Send a test message through a channel",
            needs: .cluster(.updateSystem),
            takes: ChannelTestRequest.shape,
            handler: test
        ),
    ]

    private static let streamInterval = Duration.milliseconds(250)
    /// After this many polls without a change, a comment keeps proxies from closing the stream.
    private static let quietLooks = 60

    private struct Listing: Equatable {
        let alarms: [AlarmView]
        let silences: [SilenceRecord]
        let isWithoutQuorum: Bool
        let channels: [String]
        let runbook: String
        let kinds: AlarmKinds

        init(_ board: AlarmSnapshot, withCleared: Bool) {
            alarms = board.registry.views(at: board.now) { withCleared || $0.isOpen }
            silences = board.registry.silences.filter { $0.endsAt > board.now }
            (isWithoutQuorum, channels, runbook) = (board.isWithoutQuorum, board.channels, board.runbook)
            kinds = board.kinds
        }

        var message: AlarmsAndSilences {
            AlarmsAndSilences(
                items: alarms.map { ListedAlarm($0, runbook: runbook, kinds: kinds, time: AlarmRoutes.text) },
                silences: silences.map(AlarmRoutes.listed),
                channels: channels,
                isWithoutQuorum: isWithoutQuorum
            )
        }
    }

    private static func text(_ time: GroupTime) -> String { DateTime.text(time.rawValue) }

    private static func listed(_ silence: SilenceRecord) -> ListedSilence {
        ListedSilence(
            match: silence.pattern,
            startsAt: text(silence.startsAt),
            endsAt: text(silence.endsAt),
            comment: silence.comment
        )
    }

    @Sendable
    private static func list(_ call: Call) async throws -> Response {
        try call.checkQuery(["all"])
        return .message(Listing(try call.health().board, withCleared: try call.flag("all", default: false)).message)
    }

    /// Server-sent events. Each has the whole list, so a client that reconnects has nothing to catch up on.
    @Sendable
    private static func stream(_ call: Call) async throws -> Response {
        let health = try call.health()
        return .events { write in
            var last: Listing?
            var quiet = 0
            await waitUntil(pause: streamInterval) {
                guard await call.isStillAdmitted() else { return true }
                let listing = Listing(health.board, withCleared: false)
                quiet = listing == last ? quiet + 1 : 0
                last = listing
                if quiet == 0 {
                    write(
                        "event: alarms\ndata: \(String(decoding: listing.message.json.serialized(), as: UTF8.self))\n\n"
                    )
                } else if quiet.isMultiple(of: quietLooks) {
                    write(":\n\n")
                }
                return false
            }
        }
    }

    @Sendable
    private static func history(_ call: Call) async throws -> Response {
        let items = try call.health().board.registry.history.map { line in
            AlarmHistoryLine(
                sequence: line.key.rawValue,
                time: text(line.time),
                event: line.event,
                subject: line.subject,
                text: line.text
            )
        }
        return .message(ItemList(items))
    }

    @Sendable
    private static func acknowledge(_ call: Call) async throws -> Response {
        let body = try call.message(AlarmAcknowledgement.self)
        try await make(.acknowledge(alarm: body.id, comment: body.comment), call)
        return .done()
    }

    @Sendable
    private static func silence(_ call: Call) async throws -> Response {
        let body = try call.message(SilenceRequest.self)
        var start = try call.health().board.now
        if let given = body.startsAt {
            guard let time = DateTime.milliseconds(given) else {
                throw Problem.invalid(
                    "The start must be a time like 2027-01-31T22:00:00Z, not \(Problem.quoted(given))"
                )
            }
            start = GroupTime(time)
        }
        let silence = SilenceRecord(
            pattern: body.match,
            startsAt: start,
            endsAt: start.later(by: body.seconds * 1_000),
            comment: body.comment
        )
        // A listed alarm proves its pattern, also one that a process or a later release has named.
        let board = try call.health().board
        if let objection = AlarmPattern(board.kinds).objection(to: silence.pattern),
            !board.registry.alarms.contains(where: { $0.finding.matches(silence.pattern) })
        {
            throw Problem.invalid(objection)
        }
        try await make(.silence(silence), call)
        return .message(listed(silence))
    }

    @Sendable
    private static func unsilence(_ call: Call) async throws -> Response {
        try await make(.unsilence(pattern: call.message(UnsilenceRequest.self).match), call)
        return .done()
    }

    @Sendable
    private static func test(_ call: Call) async throws -> Response {
        let channel = try call.message(ChannelTestRequest.self).channel
        call.note?.set(entity: channel)
        try check(Call.answer(await call.health().test(channel: channel)))
        return .done()
    }

    private static func make(_ change: AlarmChange, _ call: Call) async throws {
        let outcome = try await call.health().change(
            change,
            by: call.access?.subject,
            timeout: call.limits.commandTimeout
        )
        try check(Call.answer(outcome))
    }

    private static func check(_ answer: Answer) throws {
        guard case .rejected(let rejection) = answer else { return }
        var problem = Call.rejected(rejection, ChangeAlarms.name)
        problem.detail = rejection.reason
        throw problem
    }
}

extension Call {
    package func health() throws(Problem) -> any HealthGateway {
        guard let health = services[(any HealthGateway).self] else { throw .unsupported("Watching nodes") }
        return health
    }
}
