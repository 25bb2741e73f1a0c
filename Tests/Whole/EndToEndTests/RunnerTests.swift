import Foundation
import Glibc
import JSON
import ProcessKit
import Testing
import Tiers

/// Runners as processes, on good days and bad ones. What each kind of job does is in *BuiltInJobsTests*.
@Suite(.timeLimit(.minutes(10))) struct RunnerTests {
    static let shell = ["--runner", "--runner-allow-command", "/bin/sh"]
    /// Starts a daemon, says which it is and which runner does the job, and waits.
    private static let stuck = """
        (setsid sh -c 'echo $$ > daemon; exec sleep 600' >/dev/null 2>&1 &)
        cut -d' ' -f4 /proc/$PPID/stat > runner; sleep 600
        """

    private static func with(_ options: [String], _ body: (Account) async throws -> Void) async throws {
        try await TestServer.with { server in
            try await server.start(options)
            try await Account(server).deployBuiltIn()
            try await body(Account(server))
        }
    }

    static func runner(_ urls: String, in folder: String, _ options: String...) throws -> ChildProcess {
        let command = [Locations.binary, "runner", "--url", urls, "--allow-command", "/bin/sh"]
        return try ChildProcess(command + options, errors: "\(folder)/runner.log")
    }

    @Test func `a log is followed while the job runs, and searched afterwards`() async throws {
        try await Self.with(Self.shell + ["--runner-label", "plant"]) { user in
            let elsewhere = try await user.begin(script: "true", label: "@office")
            let script = "echo early; echo 50% >&3; until [ -e go ]; do sleep 0.05; done; echo 'late *'; exit 3"
            let instance = try await user.begin(script: script, label: "@plant")
            let output = "\(user.server.folder)/followed"
            let follower = try ChildProcess(
                [Locations.binary, "logs", instance, "--follow", "--url", user.server.url],
                errors: output
            )

            _ = try await eventually("progress") {
                Files.text(output)?.contains("early\n-- progress: 50%") == true ? 1 : nil
            }
            try Files.write([], to: "\(user.server.folder)/go")
            #expect(try await user.outcome(of: instance) == .string("EXIT_3: the program ended with exit code 3"))
            try await user.client("cancel", instance)

            #expect(try await onOwnThread { try follower.requireEnd(seconds: 60) } == .exited(0))
            #expect(Files.text(output)?.contains(/attempt 2.*\nearly\nlate \*\n(.*\n)*-- EXIT_3/) == true)
            let found = try await user.client("logs", "--grep", "te *").split(separator: "\n")
            #expect(found.filter { !$0.hasPrefix("== built-in/job") } == ["late *", "late *"])
            let waiting = try await user.search("jobs", #"{"processInstanceKey":"\#(elsewhere)"}"#)
            #expect(waiting.map { $0.text("worker") } == [""])
        }
    }

    @Test func `a runner killed between effect and report leaves nothing running, and its successor has the key`()
        async throws
    {
        try await Self.with(Self.shell + ["--runner-lease", "4s"]) { user in
            let script = "echo $THALWEG_IDEMPOTENCY_KEY >> effects; [ -e daemon ] && exit 0\n\(Self.stuck)"
            let instance = try await user.begin(script: script)
            let (daemon, runner) = (try await user.line(in: "daemon"), try await user.line(in: "runner"))

            kill(try #require(pid_t(runner)), SIGKILL)

            #expect(try await user.outcome(of: instance).text("status") == "ok")
            try await untilGone(daemon)
            let keys = Files.text("\(user.server.folder)/effects")?.split(separator: "\n") ?? []
            #expect(keys.count >= 2 && Set(keys).count == 1 && keys[0].hasPrefix("\(instance)/"))
            let job = try await user.search("jobs", #"{"elementId":"job"}"#).first
            #expect(job?.integer("retries") == 2)
            #expect(user.server.log.contains("the runner ended with signal 9"))
            _ = try await eventually("the runner's metrics") {
                let metrics = try await user.send("GET", "/metrics").text
                let wanted = ["up 1", "starts_total 2", #"attempts_total{kind="shell",outcome="completed"} 1"#]
                return wanted.allSatisfy { metrics.contains("\nthalweg_runner_\($0)\n") } ? true : nil
            }
        }
    }

    @Test func `the work of a frozen runner is dead before another begins it, and the log says why`() async throws {
        try await Self.with([]) { user in
            let (url, folder) = (user.server.url, user.server.folder)
            let frozen = try Self.runner(url, in: folder, "--lease", "6s")
            let script = "if [ -e daemon ]; then ! [ -e /proc/$(cat daemon) ] && echo alone; exit; fi\n\(Self.stuck)"
            let instance = try await user.begin(script: script)
            _ = try await user.line(in: "daemon")

            try await frozen.freeze()
            let other = try Self.runner(url, in: folder)
            let result = try await user.outcome(of: instance)
            frozen.signal(SIGCONT)

            #expect(result.text("output") == "alone", "\(result)")
            _ = try await eventually("the old attempt's last word") {
                Files.text("\(folder)/runner.log")?.contains(/released after .*: its lease/) == true
                    ? 1 : nil
            }
            #expect(try await user.client("logs", instance).contains("-- The attempt was stopped: its lease"))
            #expect(try await onOwnThread { [frozen.stop(), other.stop()] } == [.exited(0), .exited(0)])
        }
    }

    @Test func `a cancellation, a time-out and the end of the node each end all that a job started`() async throws {
        try await Self.with(Self.shell + ["--runner-lease", "6s"]) { user in
            func stuck() async throws -> (instance: String, daemon: String) {
                unlink("\(user.server.folder)/daemon")
                return (try await user.begin(script: Self.stuck), try await user.line(in: "daemon"))
            }

            let canceled = try await stuck()
            try await user.client("cancel", canceled.instance)
            try await untilGone(canceled.daemon)

            try await user.deployBuiltIn(timeout: "PT0.3S")
            #expect(
                try await user.outcome("shell", #"{"script":"sleep 600"}"#).stringValue?
                    .hasPrefix("TIMEOUT: the attempt took longer than 300ms") == true
            )

            try await user.deployBuiltIn()
            let orphan = try await stuck()
            let runner = try await user.line(in: "runner")
            try await user.server.kill()
            try await untilGone(orphan.daemon)
            try await untilGone(runner)
        }
    }

    /// In a long run the node stays frozen for a minute.
    @Test(arguments: ["freezes", "jumps ahead"])
    func `when the node freezes or its time jumps, the old attempt is killed and the new one counts`(fault: String)
        async throws
    {
        try await Self.with(Self.shell + ["--runner-lease", "4s", "--test-clock"]) { user in
            let instance = try await user.begin(script: "[ -e daemon ] && echo again && exit\n\(Self.stuck)")
            let daemon = try await user.line(in: "daemon")

            if fault == "freezes" {
                try await user.server.process?.freeze()
            } else {
                let tomorrow = Int((Date().timeIntervalSince1970 + 86_400) * 1_000)
                try await user.call("PUT", "/v2/clock", #"{"timestamp":\#(tomorrow)}"#)
            }
            try await untilGone(daemon)
            if fault == "freezes", Tier.isLong {
                try await Task.sleep(for: .seconds(60))
            }
            user.server.process?.signal(SIGCONT)

            #expect(try await user.outcome(of: instance).text("output") == "again")
        }
    }

    @Test(.enabled(if: SmallDisk.isAvailable, "needs the right to mount a file system"))
    func `a full disk fails a job and leaves its target as it was`() async throws {
        let disk = try SmallDisk(megabytes: 1)
        defer { disk.remove() }
        try Files.write("old".utf8, to: "\(disk.path)/a")
        try disk.fill()

        try await Self.with(["--runner", "--runner-allow-folder", disk.path]) { user in
            let outcome = try await user.outcome("file", #"{"action":"write","path":"a","content":"new"}"#)

            #expect(outcome.stringValue?.hasPrefix("DISK_FULL: ") == true, "\(outcome)")
            #expect(Files.names(in: disk.path) == ["a", "filler"] && Files.text("\(disk.path)/a") == "old")
        }
    }

    @Test func `a runner that is signalled twice gives its jobs back with their retries`() async throws {
        try await Self.with([]) { user in
            let runner = try Self.runner(
                user.server.url,
                in: user.server.folder,
                "--lease",
                "1h",
                "--metrics-file",
                "\(user.server.folder)/metrics"
            )
            _ = try await user.begin(script: Self.stuck)
            let daemon = try await user.line(in: "daemon")

            _ = try await eventually("the job in the runner's metrics") {
                Files.text("\(user.server.folder)/metrics")?.contains(#"running{kind="shell"} 1"#) == true ? true : nil
            }
            runner.signal(SIGINT)
            #expect(try await onOwnThread { runner.stop(seconds: 60) } == .exited(0))

            try await untilGone(daemon)
            #expect(
                try await user.server.activate("thalweg:shell", waitMilliseconds: 30_000).first?.integer("retries") == 2
            )
        }
    }

    @Test func `a log of 2 GB is kept whole, and harms neither node nor runner`() async throws {
        try await Self.with(Self.shell) { user in
            let script = """
                flood() { yes 'a line of the flood' | head -c 1000000000; }
                echo first; flood; echo 'the needle'; flood; echo last
                grep VmHWM /proc/$(cut -d' ' -f4 /proc/$PPID/stat)/status | tr -dc 0-9 > peak; echo >> peak
                """
            let instance = try await user.begin(script: script)

            #expect(try await user.outcome(of: instance)["_omitted"]["output"].stringValue != nil)

            let log = try await user.client("logs", instance)
            #expect(log.contains("\nfirst\na line") && log.hasSuffix("\nlast\n") && log.utf8.count < 1_200_000)
            #expect(log.contains("bytes of the log are left out here"))
            #expect(
                try await user.client("logs", "--grep", "needle").split(separator: "\n").dropFirst() == ["the needle"]
            )
            let count = "$0 logs $1 --whole --url $2 | tail -n +2 | wc -c"
            let whole = try await run(["sh", "-c", count, Locations.binary, instance, user.server.url], seconds: 400)
            #expect(whole.output == "2000000022\n" && whole.errors == "", "\(whole)")
            #expect(Int(try await user.line(in: "peak")) ?? .max < 400_000)
            #expect(Files.allocatedBytes(in: user.server.data) < 300 << 20)
        }
    }

    @Test func `a job goes on while its node is killed, and all nodes have its log`() async throws {
        try await TestCluster.with(groups: 2) { cluster in
            try await cluster.start(1, 2, 3)
            let (first, last) = (Account(cluster[1]), Account(cluster[3]))
            try await first.deployBuiltIn()
            let runner = try Self.runner((1...3).map { cluster[$0].url }.joined(separator: ","), in: cluster.folder)
            defer { runner.kill() }
            let script = "echo before; echo $THALWEG_ATTEMPT >> began; until [ -e go ]; do sleep 0.05; done; echo after"
            let instance = try await first.begin(script: script)
            _ = try await first.line(in: "began")

            try await cluster[1].kill()
            _ = try await eventually("leaders") {
                try await last.status("POST", "/v2/jobs/search", "{}") == 200 ? true : nil
            }
            try Files.write([], to: "\(cluster[1].folder)/go")

            #expect(try await last.outcome(of: instance).text("output") == "before\nafter")
            #expect(Files.text("\(cluster[1].folder)/began") == "1\n")
            for node in 2...3 {
                #expect(try await Account(cluster[node]).client("logs", instance).hasSuffix("\nbefore\nafter\n"))
            }
        }
    }

    @Test func `a message is published and a process is started once, even if an attempt's report was lost`()
        async throws
    {
        try await Self.with([]) { user in
            try await user.server.deploy(Locations.example("one-task"))
            let instance = try await user.begin("start", #"{"process":"one-task","variables":{"a":1}}"#)
            let poll = #"{"type":"thalweg:start","timeout":1,"maxJobsToActivate":1,"fetchVariable":["thalweg:terms"]}"#
            let job = try #require(try await user.call("POST", "/v2/jobs/activation", poll)["jobs"].arrayValue?.first)
            let suffix = job["customHeaders"].text("thalweg:keySuffix")
            let body = #"{"processDefinitionId":"one-task","variables":{"a":1}}"#
            let key = "built-in:\(instance)/\(job.text("elementInstanceKey"))-\(suffix)"
            let earlier = try await user.send("POST", "/v2/process-instances", body, key: key).json
            let runner = try Self.runner(user.server.url, in: user.server.folder)
            defer { runner.kill() }

            #expect(try await user.outcome(of: instance)["processInstanceKey"] == earlier["processInstanceKey"])
            #expect(try await user.outcome("start", #"{"process":"none"}"#).stringValue?.hasPrefix("REFUSED: ") == true)
            try await user.server.deploy(Locations.model("started-by-message"))
            let name = try #require(try await user.search("message-subscriptions").first?.text("messageName"))
            #expect(
                try await user.outcome("message", #"{"name":"\#(name)","timeToLive":"PT1M"}"#).text("messageKey") != ""
            )
            #expect(
                try await user.search("process-instances", #"{"processDefinitionId":"started-by-message"}"#).count == 1
            )
        }
    }

    @Test func `a lock is waited for without a place on the runner, until its holder has ended`() async throws {
        try await Self.with(["--runner", "--runner-parallel", "1"]) { user in
            let holder = try await user.begin("lock", #"{"name":"books"}"#)
            let first = try await user.outcome(of: holder)
            let waiter = try await user.begin("lock", #"{"name":"books"}"#)

            #expect(try await user.outcome("lock", #"{"name":"books","action":"release"}"#).text("name") == "books")
            #expect(
                try await user.client("locks").split(separator: "\n").dropFirst().map { $0.prefix { $0 != " " } } == [
                    holder[...]
                ]
            )
            try await user.client("cancel", holder)

            #expect(
                try #require(try await user.outcome(of: waiter).integer("token")) > #require(first.integer("token"))
            )
        }
    }

    @Test func `a bundle works on each file of a folder that fits its pattern`() async throws {
        try await TestServer.with { server in
            let (files, path) = ("\(server.folder)/files", "\(server.folder)/sweep.bundle.yaml")
            try Files.makeFolder("\(files)/in")
            for name in ["a.csv", "b.txt", "z.csv"] { try Files.write([], to: "\(files)/in/\(name)") }
            let bundle = """
                name: sweep
                steps:
                  - each: {filesIn: in, pattern: "*.csv"}
                    steps:
                      - file: {action: move, path: =item.path, to: "in/done-${{ item.name }}"}
                """
            try Files.write(bundle.utf8, to: path)
            try await server.start(["--runner", "--runner-allow-folder", files])

            try await Account(server).client("bundle", "run", path)

            #expect(Files.names(in: "\(files)/in") == ["b.txt", "done-a.csv", "done-z.csv"])
        }
    }

    @Test func `an alarm stays until a job clears it`() async throws {
        try await Self.with(["--runner"]) { user in
            func untilOpen(_ expected: [String]) async throws {
                _ = try await eventually("the alarms \(expected)") {
                    let own = try await user.call("GET", "/thalweg/v1/alarms").items.filter {
                        $0.text("kind") == "process"
                    }
                    return own.map { "\($0.text("id")) \($0.text("severity"))" } == expected ? true : nil
                }
            }

            let raised = try await user.outcome(
                "alarm",
                #"{"name":"prices","severity":"critical","summary":"No prices."}"#
            )
            try await untilOpen(["\(raised.text("id")) critical"])
            _ = try await user.outcome("alarm", #"{"name":"prices","action":"clear"}"#)

            try await untilOpen([])
            #expect(raised.text("id") == "process:prices")
        }
    }
}
