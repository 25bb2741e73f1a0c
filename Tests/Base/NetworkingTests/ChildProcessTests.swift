import Glibc
import ProcessKit
import Testing

@Suite struct ChildProcessTests {
    /// Runs `body` with a folder of its own.
    private func withFolder<Value>(_ body: (String) throws -> Value) throws -> Value {
        let folder = try Files.makeTemporaryFolder()
        defer { Files.removeTree(folder) }
        return try body(folder)
    }

    @Test func `a command gives back what it printed, and what it was given to read`() throws {
        let result = try CommandResult.of(["sh", "-c", "cat; echo no >&2; exit 3"], input: "one\ntwo\n")

        #expect(result.lines == ["one", "two"])
        #expect(result.errors == "no\n")
        #expect(result.ending == .exited(3))
    }

    @Test func `a command runs where and with the variables it is told`() throws {
        let result = try CommandResult.of(
            ["sh", "-c", "pwd; echo $KIT"],
            directory: "/usr",
            environment: ["KIT": "here", "PATH": "/usr/bin:/bin"]
        )

        #expect(result.lines == ["/usr", "here"])
    }

    @Test func `a failing command is an error with its reason`() throws {
        let error = #expect(throws: SystemFailure.self) {
            try CommandResult.require(["sh", "-c", "echo because >&2; exit 3"])
        }

        #expect(error?.description.contains("exit code 3") == true)
        #expect(error?.description.contains("because") == true)
    }

    @Test func `a program that is not there is an error with its name`() throws {
        let error = #expect(throws: SystemFailure.self) { try CommandResult.of(["/no/such/program"]) }

        #expect(error?.description.contains("/no/such/program") == true)
        #expect(SystemText.tool("no-such-program") == nil)
        #expect(SystemText.tool("sh") != nil)
    }

    @Test func `a process that runs is ended with its object, and so is what it started`() throws {
        try self.withFolder { folder in
            let command = ["sh", "-c", "sleep 600 & echo $!; wait"]
            var process: ChildProcess? = try ChildProcess(
                command,
                output: .file("\(folder)/output"),
                errors: "\(folder)/errors"
            )
            let identifier = try #require(process?.identifier)
            let line = waitFor(seconds: 60) { Files.text("\(folder)/output").flatMap { $0.contains("\n") ? $0 : nil } }
            let child = try #require(line.flatMap { pid_t($0.dropLast()) })
            #expect(process?.isRunning == true)

            process = nil

            #expect(kill(identifier, 0) == -1)
            // Whoever adopts it takes it off the list at some time; until then it is dead.
            let letters: [Character?] = [nil, "Z", "X"]
            #expect(waitFor(seconds: 60) { letters.contains(ChildProcess.stateLetter(child)) ? true : nil } == true)
        }
    }

    @Test func `a process is told lines, and notices that there are no more`() throws {
        try self.withFolder { folder in
            let process = try ChildProcess(
                ["cat"],
                input: .pipe,
                output: .file("\(folder)/output"),
                errors: "\(folder)/errors"
            )
            process.writeLine("one")
            process.writeLine("two")
            process.closeInput()

            #expect(process.waitForEnd(seconds: 60) == .exited(0))
            #expect(Files.text("\(folder)/output") == "one\ntwo\n")
        }
    }

    @Test func `a process that does not end in time is killed`() throws {
        try self.withFolder { folder in
            let process = try ChildProcess(["sh", "-c", "trap '' TERM; sleep 600"], errors: "\(folder)/errors")

            #expect(throws: SystemFailure.self) { try process.requireEnd(seconds: 0.05) }
            #expect(process.ending == .signaled(SIGKILL))
        }
    }
}
