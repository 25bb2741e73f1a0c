import Glibc
import ProcessKit
import Synchronization
import Testing

@Suite struct PipedProcessTests {
    private struct Outcome {
        var ending: ChildProcess.Ending
        var output: String
        var errors: String
    }

    private static func run(
        _ script: String,
        input: String = "",
        environment: [String: String?] = [:]
    ) async throws -> Outcome {
        let seen = Mutex((output: [UInt8](), errors: [UInt8]()))
        let ending = try await PipedProcess(["sh", "-c", script], environment: environment).run(
            input: Array(input.utf8),
            onOutput: { bytes in seen.withLock { $0.output += bytes } },
            onErrors: { bytes in seen.withLock { $0.errors += bytes } }
        )
        let (output, errors) = seen.withLock { $0 }
        return Outcome(
            ending: ending,
            output: String(decoding: output, as: UTF8.self),
            errors: String(decoding: errors, as: UTF8.self)
        )
    }

    /// Cancels a script once it has printed a process id.
    private static func cancel(_ script: String, killDelay: Duration) async throws -> (ChildProcess.Ending, pid_t) {
        let (lines, continuation) = AsyncStream<[UInt8]>.makeStream()
        let process = try PipedProcess(["sh", "-c", script])
        let running = Task {
            try await process.run(input: nil, killDelay: killDelay, onOutput: { continuation.yield($0) })
        }
        let line = try #require(await lines.first { _ in true })
        running.cancel()
        return (try await running.value, try #require(pid_t(String(decoding: line.dropLast(), as: UTF8.self))))
    }

    private static func ends(_ identifier: pid_t) -> Bool {
        let letters: [Character?] = [nil, "Z", "X"]
        return waitFor(seconds: 60) { letters.contains(ChildProcess.stateLetter(identifier)) ? true : nil } == true
    }

    @Test func `all three streams carry more than a pipe holds`() async throws {
        let text = (0..<100_000).map(String.init).joined(separator: "\n")

        let outcome = try await Self.run("tee /dev/stderr; exit 3", input: text)

        #expect(outcome.ending == .exited(3))
        #expect(outcome.output == text && outcome.errors == text)
    }

    @Test func `a process need not read its input`() async throws {
        let outcome = try await Self.run("exec <&-; echo done", input: String(repeating: "x", count: 1 << 20))

        #expect(outcome.ending == .exited(0) && outcome.output == "done\n")
    }

    @Test func `a process leads a session of its own`() async throws {
        let outcome = try await Self.run("cut -d ' ' -f 1,5,6 /proc/$$/stat")

        let numbers = outcome.output.split(whereSeparator: \.isWhitespace)
        #expect(numbers.count == 3 && Set(numbers).count == 1)
    }

    @Test func `variables are added, removed and otherwise inherited`() async throws {
        let home = try #require(getenv("HOME").map { String(cString: $0) })
        let script = "echo ${HOME-none} ${KIT-none}"

        #expect(try await Self.run(script, environment: ["KIT": "here"]).output == "\(home) here\n")
        #expect(try await Self.run(script, environment: ["HOME": nil]).output == "none none\n")
    }

    @Test func `no child inherits an ignored or blocked signal`() async throws {
        signal(SIGPIPE, SIG_IGN)
        let (piped, plain) = try await onOwnThread {
            var all = sigset_t()
            sigfillset(&all)
            pthread_sigmask(SIG_BLOCK, &all, nil)
            let command = ["sh", "-c", "kill -PIPE $$"]
            return (try PipedProcess(command), try CommandResult.of(command))
        }

        #expect(try await piped.run(input: []) == .signaled(SIGPIPE))
        #expect(plain.ending == .signaled(SIGPIPE))
    }

    @Test func `a process that is left behind with the pipes is not waited for`() async throws {
        let outcome = try await Self.run("sleep 600 & echo $!")

        let child = try #require(pid_t(outcome.output.dropLast()))
        #expect(outcome.ending == .exited(0))
        #expect(kill(child, SIGKILL) == 0)
    }

    @Test func `a cancellation asks the process to end, and kills what it leaves behind`() async throws {
        let script = "trap 'exit 7' TERM; sh -c 'trap \"\" TERM; echo $$; exec sleep 600' & wait"

        let (ending, child) = try await Self.cancel(script, killDelay: .seconds(600))

        #expect(ending == .exited(7))
        #expect(Self.ends(child))
    }

    @Test func `a process that ignores the request is killed with its group`() async throws {
        let script = "trap '' TERM; sleep 600 & echo $!; wait"

        let (ending, child) = try await Self.cancel(script, killDelay: .milliseconds(10))

        #expect(ending == .signaled(SIGKILL))
        #expect(Self.ends(child))
    }

    @Test func `a program that is not there is an error`() {
        #expect(throws: SystemFailure.self) { try PipedProcess(["/no/such/program"]) }
    }
}
