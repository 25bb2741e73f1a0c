import Basics
import ProcessEngine
import StateStore
import Testing

/// What a run does about the steps that it interrupts itself.
@Suite struct BundleCleanupTests {
    private static let shop =
        "{steps: [{job: close, undo: [job: back]}, wait: 9h], finally: [{job: open, with: {code: =error.code}}]}"
    private static let trip =
        "steps: [parallel: [{id: room, job: book, undo: [{job: free, with: {n: =room.n}}]}, job: fly]]"

    @Test(arguments: [
        "steps: [SHOP]\ntimeout: 1h", "steps: [{steps: [SHOP], timeout: 1h}]", "steps: [{call: shop, timeout: 1h}]",
        "steps: [race: [SHOP, wait: 1h]]", "steps: [race: [call: shop, wait: 1h]]",
        "steps: [parallel: [SHOP, steps: [wait: 1h, fail: BAD]]]",
        "steps: [parallel: [call: shop, steps: [wait: 1h, fail: {code: BAD, end: true}]]]",
        "steps: [{each: [1, 2], concurrency: 2, steps: [{if: item = 1, steps: [SHOP], else: [wait: 1h, fail: BAD]}]}]",
    ])
    func `an interrupted group is undone, and then its finally runs`(bundle: String) throws {
        try scenario { engine in
            try engine.deploy(bundle: "{name: shop, steps: [\(Self.shop)]}")
            let run = try engine.run(bundle: bundle.replacing("SHOP", with: Self.shop))
            try engine.work("close")

            try engine.pass(minutes: 60)

            #expect(try engine.offered() == ["back"])
            try engine.work("back")
            #expect(try engine.answer("open") == ["code": #""INTERRUPTED""#])
            #expect(try engine.offered().isEmpty)
            if bundle.contains("race") || bundle.contains("end: true") {
                #expect(try engine.instanceState(run) == (bundle.contains("race") ? .completed : .terminated))
            } else {
                #expect(try engine.incident(run).type == .unhandledError)
            }
        }
    }

    @Test(arguments: [0, 1, 2]) func `an operator's cancel waits for no cleanup`(stage: Int) throws {
        try scenario { engine in
            let run = try engine.run(bundle: "steps: [\(Self.shop)]\ntimeout: 1h")
            try engine.work("close")
            if stage > 0 { try engine.pass(minutes: 60) }
            if stage > 1 { try engine.work("back") }

            try engine.send(.cancelInstance(run))

            #expect(try engine.instanceState(run) == .terminated)
            #expect(try engine.offered().isEmpty)
        }
    }

    @Test func `a job at work is awaited, and undone with its result`() throws {
        try scenario { engine in
            _ = try engine.run(bundle: Self.trip)
            let booking = try engine.job("book")
            try engine.spoil("fly")

            try engine.complete(booking.key, ["n": "7"])

            #expect(try engine.answer("free") == ["n": "7"])
        }
    }

    @Test(arguments: [true, false])
    func `an awaited job that does not answer has an unknown outcome`(isRepeated: Bool) throws {
        try scenario { engine in
            let run = try engine.run(bundle: Self.trip)
            let booking = try engine.job("book")
            try engine.spoil("fly")

            // A worker that hangs goes on extending its activation.
            for _ in 0..<24 {
                try engine.send(.updateJob(booking.key, .init(timeoutMilliseconds: 60_000), lease: nil))
                try engine.pass(milliseconds: 30_000)
            }

            let incident = try engine.incident(run)
            #expect(incident.message.hasPrefix("OUTCOME_UNKNOWN"))
            let result = engine.document(["n": "7"])
            try engine.send(Command(DecideOutcome(incident: incident.key, repeats: isRepeated, variables: result)))
            if isRepeated { try engine.work("book", ["n": "7"]) }
            #expect(try engine.answer("free") == ["n": "7"])
        }
    }

    @Test(arguments: [
        ("{http: 'https://a.example'}", "thalweg:http", "finally", false, 0),
        ("{http: 'https://a.example'}", "thalweg:http", "finally", true, 1),
        ("{job: slow}", "slow", "finally", false, 1), ("{job: slow}", "slow", "onError", false, 0),
    ])
    func `a hanging job delays only a cleanup, by a minute, and not if it is harmless`(
        step: String,
        type: String,
        handler: String,
        hasBegun: Bool,
        minutes: Int64
    ) throws {
        try scenario { engine in
            _ = try engine.run(bundle: "steps: [\(step)]\ntimeout: 1m\n\(handler): [job: after]")
            let job = try #require(try engine.activate(type, timeout: 3_600_000, withLease: true).first)
            let lease = try #require(job.lease)
            if hasBegun { try engine.send(Command(NoteJobBeginning(job.key, lease: lease, beginning: .once))) }

            try engine.pass(milliseconds: (1 + minutes) * 60_000 - 1)
            #expect(try engine.offered().isEmpty)
            try engine.pass(milliseconds: 1)

            #expect(try engine.offered() == ["after"])
        }
    }

    @Test(arguments: ["job: tidy", "fail: STUCK", "fail: {code: STUCK, end: true}"])
    func `a cleanup that fails waits for repair, and those around it follow`(step: String) throws {
        try scenario { engine in
            let run = try engine.run(
                bundle: "steps: [race: [wait: 1m, {steps: [{wait: 1h, finally: [\(step)]}], finally: [job: outer]}]]"
            )
            try engine.pass(minutes: 1)
            if step == "job: tidy" { try engine.spoil("tidy") }

            let incident = try engine.incident(run)
            if let job = incident.jobKey { try engine.send(.updateJob(job, .init(retries: 1), lease: nil)) }
            try engine.resolve(incident.key)

            if step == "job: tidy" { try engine.work("tidy") }
            try engine.work("outer")
            #expect(try engine.instanceState(run) == .completed)
        }
    }

    @Test func `the error of a finally ends it, and spares that of a sibling`() throws {
        try scenario { engine in
            let run = try engine.run(
                bundle: """
                    steps:
                      - parallel: [{job: a, finally: [job: bad, job: never]}, {job: b, finally: [job: good]}]
                        onError: [job: note]
                    """
            )
            for type in ["a", "b"] { try engine.work(type) }

            try engine.spoil("bad")

            #expect(try engine.offered() == ["good"])
            for type in ["good", "note"] { try engine.work(type) }
            #expect(try engine.instanceState(run) == .completed)
        }
    }

    @Test func `only the losers of a race are undone, until the run fails`() throws {
        try scenario { engine in
            _ = try engine.run(
                bundle: """
                    steps:
                      - race: [{job: a, undo: [job: back-a]}, steps: [{job: b, undo: [job: back-b]}, wait: 1h]]
                      - job: next
                    """
            )

            for type in ["b", "a", "back-b"] { try engine.work(type) }
            #expect(try engine.offered() == ["next"])
            try engine.spoil("next")

            #expect(try engine.offered() == ["back-a"])
        }
    }
}
