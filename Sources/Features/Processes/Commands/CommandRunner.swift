import CommandLineClient
import ProcessKit
import Synchronization

/// Runs one shell command for one job, with a timeout, and cleans up its child processes.
struct CommandRunner: Sendable {
    /// Time between SIGTERM and SIGKILL; with it a killed command is still reported within
    /// ``JobQuery/reportingMargin``.
    static let killDelay: Duration = .seconds(3)
    /// How much of the end of standard error is kept.
    static let errorTailBytesLimit = 8_192

    /// Given to `/bin/sh -c`.
    let command: String
    let timeout: Duration
    let outputLimitBytes: Int
    var killDelay: Duration = CommandRunner.killDelay

    /// Whether the command's exit, its timeout or a cancellation came first.
    private enum Race: Sendable {
        case ended(CommandResult.Ending)
        case timeIsOver
        case cancelled
    }

    /// Runs the command until it exits. On timeout or cancellation, the command's whole process group gets SIGTERM and,
    /// ``killDelay`` later, SIGKILL.
    func run(input: [UInt8], environment: [(name: String, value: String)]) async -> CommandResult {
        let output = CommandOutput(limitBytes: self.outputLimitBytes, tailBytesLimit: Self.errorTailBytesLimit)
        let ending = await withTaskGroup(of: Race.self) { group in
            group.addTask { .ended(await self.execute(input: input, environment: environment, output: output)) }
            group.addTask {
                do {
                    try await Task.sleep(for: self.timeout)
                    return .timeIsOver
                } catch {
                    return .cancelled
                }
            }
            var ending = CommandResult.Ending.abandoned
            switch await group.next() {
            case .ended(let result) where !Task.isCancelled: ending = result
            case .timeIsOver: ending = .timedOut(after: self.timeout)
            case .ended, .cancelled, nil: break
            }
            group.cancelAll()
            await group.waitForAll()
            return ending
        }
        return output.result(ending: ending)
    }

    private func execute(
        input: [UInt8],
        environment: [(name: String, value: String)],
        output: CommandOutput
    ) async -> CommandResult.Ending {
        // A command that is fed with a job's variables does not get the worker's secrets.
        var changes: [String: String?] = ["THALWEG_TOKEN": nil, "THALWEG_PASSWORD": nil]
        for (name, value) in environment { changes[name] = value }
        do {
            let ending = try await PipedProcess(["/bin/sh", "-c", self.command], environment: changes).run(
                input: input,
                killDelay: self.killDelay,
                onOutput: output.appendOutput,
                onErrors: output.appendError
            )
            switch ending {
            case .exited(let code): return .exited(code)
            case .signaled(let number): return .signaled(number)
            }
        } catch {
            return .couldNotStart(String(describing: error))
        }
    }
}

/// What a running command has written so far, bounded.
final class CommandOutput: Sendable {
    private struct State: Sendable {
        var output: [UInt8] = []
        var isCut = false
        var tail: [UInt8] = []
    }

    private let limitBytes: Int
    private let tailBytesLimit: Int
    private let state = Mutex(State())

    init(limitBytes: Int, tailBytesLimit: Int) {
        self.limitBytes = limitBytes
        self.tailBytesLimit = tailBytesLimit
    }

    func appendOutput(_ bytes: [UInt8]) {
        self.state.withLock { state in
            let room = self.limitBytes - state.output.count
            if bytes.count > room { state.isCut = true }
            state.output += bytes.prefix(max(0, room))
        }
    }

    func appendError(_ bytes: [UInt8]) {
        self.state.withLock { state in
            state.tail += bytes
            let surplus = state.tail.count - self.tailBytesLimit
            if surplus > 0 { state.tail.removeFirst(surplus) }
        }
    }

    func result(ending: CommandResult.Ending) -> CommandResult {
        self.state.withLock { state in
            CommandResult(ending: ending, output: state.output, isOutputCut: state.isCut, errorTail: state.tail)
        }
    }
}
