import Basics
import ProcessEngine
import StateStore
import Testing

/// Bundles on their bad days: error branches, `finally`, time-outs and undoing.
@Suite struct BundleFailureTests {
    @Test func `a failure that nothing handles waits for repair, and the run goes on there`() throws {
        try scenario { engine in
            let run = try engine.run(bundle: "steps: [job: a, job: b, job: c]")
            try engine.work("a")

            try engine.spoil("b")
            let incident = try engine.incident(run)
            try engine.send(.updateJob(try #require(incident.jobKey), .init(retries: 1), lease: nil))
            try engine.resolve(incident.key)

            #expect(incident.message == "BROKEN: it broke")
            for type in ["b", "c"] { try engine.work(type) }
            #expect(try engine.instanceState(run) == .completed)
        }
    }

    @Test func `an error branch sees its own error, and the run goes on behind it`() throws {
        try scenario { engine in
            let run = try engine.run(
                bundle: """
                    steps:
                      - parallel:
                          - {id: a, job: a, onError: [wait: 1m, {job: mend-a, with: {error: =error}}]}
                          - {id: b, job: b, onError: [wait: 1m, {job: mend-b, with: {error: =error}}]}
                      - job: last
                    """
            )

            try engine.spoil("a", "no code here")
            try engine.throwError(try engine.job("b").key, "sold-out", ["left": "0"])
            try engine.pass(minutes: 1)

            let first = #"{"code":"FAILED","message":"no code here","step":"a","details":{}}"#
            #expect(try engine.answer("mend-a") == ["error": first])
            let second = #"{"code":"sold-out","message":"no","step":"b","details":{"left":0}}"#
            #expect(try engine.answer("mend-b") == ["error": second])
            try engine.work("last")
            #expect(try engine.instanceState(run) == .completed)
        }
    }

    @Test(arguments: [("HTTP_404", true), ("HTTP_410", true), ("HTTP_500", false)])
    func `an error branch with codes leaves the others to be repaired`(code: String, isHandled: Bool) throws {
        try scenario { engine in
            let run = try engine.run(
                bundle: "steps: [{job: a, onError: {codes: [HTTP_404, HTTP_410], steps: [job: b]}}]"
            )

            try engine.spoil("a", "\(code): no")

            #expect(try engine.offered() == (isHandled ? ["b"] : []))
            #expect(try engine.incidents(run).map(\.type) == (isHandled ? [] : [.jobNoRetries]))
        }
    }

    @Test func `the error of a called bundle reaches its caller`() throws {
        try scenario { engine in
            try engine.deploy(bundle: "{name: inner, steps: [{id: stop, fail: {code: EMPTY, message: no rows}}]}")

            _ = try engine.run(bundle: "steps: [{call: inner, onError: [{job: tell, with: {error: =error}}]}]")

            let error = #"{"code":"EMPTY","message":"no rows","step":"stop","details":{}}"#
            #expect(try engine.answer("tell") == ["error": error])
        }
    }

    @Test(arguments: [true, false]) func `finally runs either way, and an error goes on after it`(fails: Bool) throws {
        try scenario { engine in
            let run = try engine.run(
                bundle: """
                    steps:
                      - {job: a, finally: [{job: inner, with: {code: =error.code}}]}
                      - job: b
                    finally: [{job: outer, with: {code: =error.code}}]
                    """
            )

            if fails { try engine.spoil("a") } else { try engine.work("a") }

            let expected = ["code": fails ? #""BROKEN""# : "null"]
            #expect(try engine.answer("inner") == expected)
            if !fails { try engine.work("b") }
            #expect(try engine.answer("outer") == expected)
            #expect(try engine.instanceState(run) == (fails ? .active : .completed))
            if fails { #expect(try engine.incident(run).message.contains("'BROKEN' (it broke)")) }
        }
    }

    @Test func `one item's error does not reach the finally of another`() throws {
        try scenario { engine in
            let run = try engine.run(
                bundle: """
                    steps:
                      - each: [1, 2]
                        steps:
                          - steps: [{job: a, finally: [{job: tidy, with: {code: =error.code}}]}]
                            onError: [job: note]
                    """
            )

            try engine.spoil("a")
            for type in ["tidy", "note", "a"] { try engine.work(type) }

            #expect(try engine.answer("tidy") == ["code": "null"])
            #expect(try engine.instanceState(run) == .completed)
        }
    }

    @Test(arguments: [
        "steps: [{steps: [job: slow], timeout: 1h, onError: HANDLER}]",
        "steps: [{each: [1, 2], concurrency: 2, steps: [job: slow], timeout: 1h, onError: HANDLER}]",
        "steps: [{wait: 2h, timeout: 1h, onError: HANDLER}]",
        "steps: [{id: ask, approval: {}, timeout: 1h, onError: HANDLER, undo: [job: never]}]",
        "steps: [job: slow]\ntimeout: 1h\nonError: HANDLER",
    ])
    func `a time-out ends what takes too long, and is an error like others`(bundle: String) throws {
        try scenario { engine in
            let handler = "{codes: [TIMEOUT], steps: [{job: late, with: {why: =error.message}}]}"
            let run = try engine.run(bundle: bundle.replacing("HANDLER", with: handler))

            #expect(try engine.awaitNext() == 3_600_000)

            #expect(try engine.offered() == ["late"])
            #expect(try engine.answer("late") == ["why": #""it took longer than 1h""#])
            // Only a handler at the top level leaves steps undone.
            #expect(try engine.instanceState(run) == (bundle.contains("\nonError") ? .terminated : .completed))
        }
    }

    @Test func `after a failure what was done is undone, the last first, and the run has failed`() throws {
        try scenario { engine in
            let run = try engine.run(
                bundle: """
                    steps:
                      - {id: car, job: car, undo: [{job: free-car, with: {id: =car.id}}]}
                      - {job: boat, if: false, undo: [job: free-boat]}
                      - id: stay
                        steps:
                          - {job: room, undo: [job: free-room, job: apologise]}
                          - {job: meal, undo: [job: free-meal]}
                      - id: travel
                        steps:
                          - {job: seat, undo: [job: free-seat]}
                          - {job: pay, undo: [job: refund]}
                    finally: [job: report]
                    """
            )
            for type in ["car", "room", "meal", "seat"] { try engine.work(type, ["id": "7"]) }

            try engine.spoil("pay")

            for type in ["free-seat", "free-meal", "free-room", "apologise"] {
                #expect(try engine.offered() == [type])
                try engine.work(type)
            }
            #expect(try engine.answer("free-car") == ["id": "7"])
            try engine.work("report")
            #expect(try engine.incident(run).type == .unhandledError)
        }
    }

    @Test func `each item of a broken loop is undone with its own variables, and only once`() throws {
        try scenario { engine in
            let run = try engine.run(
                bundle: """
                    steps:
                      - each: [1, 2, 3]
                        steps:
                          - {id: booked, job: book, undo: [{job: free, with: {what: =item * 10 + booked.n}}]}
                          - job: confirm
                        onError: [job: note]
                      - fail: LATER
                    """
            )
            try engine.work("book", ["n": "5"])
            try engine.work("confirm")
            try engine.work("book", ["n": "6"])

            try engine.spoil("confirm")

            let jobs = try engine.activate("free")
            #expect(jobs.compactMap { $0.texts["what"] }.sorted() == ["15", "26"])
            for job in jobs { try engine.complete(job.key) }
            try engine.work("note")
            #expect(try engine.offered().isEmpty)
            #expect(try engine.incident(run).message.contains("'LATER'"))
        }
    }

    @Test func `an undo that fails waits for repair`() throws {
        try scenario { engine in
            let run = try engine.run(bundle: "steps: [{job: a, undo: [job: back]}, job: b]")
            try engine.work("a")
            try engine.spoil("b")

            try engine.spoil("back")

            #expect(try engine.incident(run).type == .jobNoRetries)
        }
    }
}
