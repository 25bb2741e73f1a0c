import Glibc
import JSON
import ProcessKit
import Testing

@testable import BuiltInJobs
@testable import JobKit

@Suite(.timeLimit(.minutes(10))) struct ShellJobTests {
    /// Leaves the job's process group, its session and its parent, and takes no SIGTERM.
    private static let daemon =
        #"(setsid sh -c 'trap \"\" TERM; echo $$ > pid.new; mv pid.new pid; exec sleep 600' >/dev/null 2>&1 &); "#
        + "until [ -e pid ]; do sleep 0.01; done"

    private static func daemon(of bench: Workbench) async throws -> pid_t {
        let path = "\(bench.folder)/pid"
        let text = try await onOwnThread { waitFor(seconds: 60) { Files.text(path) } }
        return try #require(text.flatMap { pid_t($0.dropLast()) })
    }

    @Test func `a script gets its input, arguments and key, and its outputs go to result and log`() async throws {
        try await Workbench.with { bench async throws in
            let attempt = try Workbench.attempt(2)
            let script = #"cat; echo \"$1 $X $THALWEG_IDEMPOTENCY_KEY $THALWEG_ATTEMPT\"; echo oh >&2; echo 40% >&3"#
            let with = #"{"script":"\#(script)","arguments":["a b"],"env":{"X":1},"input":"in\n","output":"lines"}"#

            let result = try await bench.run("shell", with, attempt)

            #expect(
                result.compact == #"{"exitCode":0,"status":"ok","output":["in","a b 1 5/6 2"]}"#
            )
            let log = attempt.wholeLog().map { "\($0.stream.rawValue) \($0.text)" }
            #expect(log == ["OUTPUT in\na b 1 5/6 2\n", "ERRORS oh\n", "PROGRESS 40%\n"])
        }
    }

    @Test func `only the folders of runners that have ended are removed`() throws {
        let parent = try Files.makeTemporaryFolder()
        defer { Files.removeTree(parent) }
        let (living, foreign) = (try RunnerFolder(in: parent), try Files.makeTemporaryFolder(in: parent))
        let dead = try Files.makeTemporaryFolder(in: parent)
        try Files.makeFolder(dead + "/home")
        for name in Files.names(in: living.path) where name != "home" { try Files.write([], to: "\(dead)/\(name)") }
        try Files.write("secret".utf8, to: dead + "/home/key")
        #expect(symlink(foreign, dead + "/home/link") == 0)
        try Files.write([], to: foreign + "/file")

        RunnerFolder.removeAbandoned(in: parent)

        #expect(!Files.exists(dead))
        #expect(Files.exists(living.home) && Files.exists(foreign + "/file"))
        living.remove()
        #expect(!Files.exists(living.path))
    }

    @Test func `a program has nothing of the runner's environment, and none of its descriptors`() async throws {
        try await Workbench.with(commands: ["/usr/bin/"]) { bench async throws in
            let variables = try await bench.run("shell", #"{"command":["env"],"output":"lines"}"#)["output"]
            let open = try await bench.run("shell", #"{"command":["ls","/proc/self/fd"]}"#).text("output")

            let names = variables.arrayValue?.compactMap { $0.stringValue?.prefix { $0 != "=" } }
            #expect(names == ["HOME", "LANG", "PATH", "THALWEG_ATTEMPT", "THALWEG_IDEMPOTENCY_KEY"])
            // The last one is the listing's own.
            #expect(open == "0\n1\n2\n3\n4")
        }
    }

    @Test func `input that is not read, and input larger than a pipe, hold nothing up`() async throws {
        try await Workbench.with { bench async throws in
            let input = String(repeating: "x", count: 1 << 20)
            for (script, output) in [("echo no", "no"), ("wc -c", "1048576")] {
                #expect(
                    try await bench.run("shell", #"{"script":"\#(script)","input":"\#(input)"}"#).text("output")
                        == output
                )
            }
        }
    }

    @Test func `a script stops at its first failed command, and a reader that ends early is no failure`() async throws {
        let failing = [
            "false", "false | cat", "false | seq 1000000 | head -1", "false | head -1", "x=$(false; echo)",
            "yes | head -1; false", "yes | head -1; [[ a = b ]]", "echo a | grep -q b",
            "echo a | grep -q a; false | cat", "f() { yes | head -1; }; f; false",
        ]
        let outputs = [
            "seq 1000000 | head -1": "1", "x=$(yes | sed 1q); echo $x": "y",
            "f() { yes | head -1; }; f; echo b": "y\nb",
            "if seq 1000000 | grep -q 5; then echo found; fi": "found", "seq 1000000 | head -1 && echo 2": "1\n2",
            "echo a | grep b | wc -l || true": "0", "set +e; false; echo on": "on", #"echo 'a\tb'"#: "a\tb",
        ]
        func with(_ script: String) -> String { JSONValue(members: ["script": .string(script)]).compact }
        try await Workbench.with { bench async throws in
            for script in failing {
                #expect(try await bench.failure("shell", with(script + "; true")).code == "EXIT_1")
            }
            for (script, output) in outputs {
                #expect(try await bench.run("shell", with(script)).text("output") == output, "\(script)")
            }
            #expect(try await bench.failure("shell", with("true\nnothing")).text.contains("line 2: nothing"))
        }
    }

    @Test(arguments: [
        ("file", #"{"action":"archive","path":"a","to":"a.zip","password":null}"#, "with.password"),
        ("transform", #"{"from":{"rows":[]},"to":{"file":null}}"#, "with.to.file"),
        ("transform", #"{"from":{"rows":[]},"where":null}"#, "with.where"),
        ("transform", #"{"from":{"rows":[]},"schema":{"a":{"check":null}}}"#, "with.schema.a.check"),
        ("object", #"{"action":"query","collection":"a","filter":null}"#, "with.filter"),
        ("message", #"{"name":"a","correlationKey":null}"#, "with.correlationKey"),
        ("shell", #"{"script":"true","inputFiles":{"a":null}}"#, "with.inputFiles"),
    ])
    func `an argument that protects, narrows or names a target is not null`(kind: String, with: String, name: String)
        async throws
    {
        try await Workbench.with { bench async throws in
            let failure = try await bench.failure(kind, with)

            #expect(failure.code == "INVALID" && failure.text.hasPrefix("'\(name)' ") && failure.text.contains("null"))
            try await bench.run("shell", #"{"script":"true","input":null,"env":{"A":null},"arguments":null}"#)
        }
    }

    @Test func `exit codes mean what the job says`() async throws {
        try await Workbench.with { bench async throws in
            func with(_ code: Int) -> String {
                #"{"script":"echo why >&2; exit \#(code)","exitCodes":{"1":"warn","2":"fail"}}"#
            }

            #expect(try await bench.run("shell", with(1)).text("status") == "warn")
            #expect(try await bench.failure("shell", with(2)).isFinal)
            #expect(
                try await bench.failure("shell", with(3))
                    == JobFailure("EXIT_3", "the program ended with exit code 3: why")
            )
        }
    }

    @Test(
        arguments: [
            (#"{"command":["/usr/bin/id"]}"#, "NOT_ALLOWED"), (#"{"command":["id"]}"#, "NOT_ALLOWED"),
            (#"{"script":"true"}"#, "NOT_ALLOWED"), (#"{"command":["/usr/sbin/../bin/id"]}"#, "NOT_ALLOWED"),
            (#"{"command":["true"],"env":{"LD_PRELOAD":"/x.so"}}"#, "NOT_ALLOWED"),
            (#"{"command":["true"],"directory":"/etc"}"#, "NOT_ALLOWED"),
            (#"{"command":["/usr/sbin/none"]}"#, "NOT_STARTED"),
            (#"{"command":["true"],"output":"json"}"#, "BAD_OUTPUT"), (#"{"command":"true"}"#, "INVALID"),
            (#"{"command":["true","a\u0000b"]}"#, "INVALID"), (#"{"comand":["true"]}"#, "INVALID"), ("null", "INVALID"),
        ])
    func `only what is allowed is started`(with: String, code: String) async throws {
        try await Workbench.with(commands: ["/usr/bin/true", "/usr/sbin/"]) { bench async throws in
            try await bench.run("shell", #"{"command":["true"],"env":{"JOB_A":"b"},"directory":"."}"#)

            #expect(try await bench.failure("shell", with).code == code)
        }
    }

    @Test func `a keeper runs one program after another, and one that was killed is replaced`() async throws {
        try await Workbench.with { bench async throws in
            var keepers: [String] = []
            for _ in 0..<50 where Set(keepers).count == keepers.count {
                keepers.append(try await bench.run("shell", #"{"script":"echo $PPID"}"#).text("output"))
            }
            #expect(Set(keepers).count < keepers.count)

            let failure = try await bench.failure("shell", #"{"script":"kill -9 $PPID; sleep 600"}"#)

            #expect(failure.code == "SIGNAL_9")
            let long = String(repeating: "x", count: 100_000)
            let with = #"{"script":"echo ${#1} ${#4} $#","arguments":["\#(long)","\#(long)","","\#(long)"]}"#
            #expect(try await bench.run("shell", with).text("output") == "100000 100000 4")
        }
    }

    @Test func `limits hold`() async throws {
        try await Workbench.with { bench async throws in
            let limits = #""limits":{"memoryMegabytes":512,"cpuSeconds":9,"fileMegabytes":1,"openFiles":20}"#

            let shown = try await bench.run("shell", #"{"script":"ulimit -v; ulimit -t; ulimit -n",\#(limits)}"#)
            let failure = try await bench.failure(
                "shell",
                #"{"script":"exec head -c 2000000 /dev/zero > big",\#(limits)}"#
            )

            #expect(shown.text("output") == "524288\n9\n20")
            #expect(failure.code == "SIGNAL_25")
        }
    }

    @Test func `a daemon does not outlive the program that started it`() async throws {
        try await Workbench.with { bench async throws in
            let attempt = try Workbench.attempt()

            try await bench.run("shell", #"{"script":"\#(Self.daemon)","directory":"."}"#, attempt)

            #expect(ChildProcess.stateLetter(try await Self.daemon(of: bench)) == nil)
            #expect(attempt.wholeLog().last?.text == "Processes that the program left behind were killed.\n")
        }
    }

    @Test(arguments: [true, false])
    func `a program that is stopped may clean up, and one without a lease may not`(hasLease: Bool) async throws {
        try await Workbench.with { bench async throws in
            let attempt = try Workbench.attempt()
            let script = "trap 'touch cleaned; exit 1' TERM; \(Self.daemon); touch ready; while :; do sleep 0.05; done"
            async let failure = bench.failure("shell", #"{"script":"\#(script)","directory":"."}"#, attempt)
            let daemon = try await Self.daemon(of: bench)

            if hasLease { attempt.stop() } else { attempt.endLease() }

            #expect(try await failure.code == (hasLease ? "EXIT_1" : "STOPPED"))
            #expect(bench.names.contains("cleaned") == hasLease)
            #expect(ChildProcess.stateLetter(daemon) == nil)
        }
    }

    @Test func `a secret reaches the program, and neither result, log nor error`() async throws {
        try await Workbench.with { bench async throws in
            let connection = #"{"type":"plain","settings":{"user":"ada"},"secrets":{"password":"s3cr3t word of ada"}}"#
            let (good, bad) = (
                try Workbench.attempt(connection: connection), try Workbench.attempt(connection: connection)
            )
            let script = #"echo $CONNECTION_USER ${#CONNECTION_PASSWORD} $CONNECTION_PASSWORD | tee /dev/stderr"#

            let result = try await bench.run("shell", #"{"script":"\#(script)"}"#, good)
            let failure = try await bench.failure("shell", #"{"script":"\#(script); false"}"#, bad)

            #expect(result.text("output") == "ada 18 ***")
            let note = "The result contained a credential, which was replaced by ***.\n"
            #expect(good.wholeLog().map(\.text).sorted() == [note, "ada 18 ***\n", "ada 18 ***\n"])
            #expect(failure.text.hasSuffix(": ada 18 ***"))
        }
    }
}
