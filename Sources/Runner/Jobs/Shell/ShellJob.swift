import CJobs
import Glibc
import JSON
import JobKit
import ProcessKit

/// `thalweg:shell`.
struct ShellJob {
    private var program: KeptProgram
    /// Nil for a folder of its own.
    private let directory: Descriptor?
    private let variables: [(name: String, value: String)]
    private let confinement: Confinement?
    private let with: JobArguments

    init(_ with: JobArguments, _ allowances: Allowances) throws {
        let (commands, folders) = (AllowedCommands(allowances.commands), AllowedFolders(allowances))
        let arguments = try Self.commandLine(with)
        variables = try with.pairs("env")
        // Scripts are allowed as `/bin/sh`, whichever shell runs them.
        if with["script"] != nil { _ = try commands.path(of: AllowedCommands.shell) }
        let path = try commands.path(of: arguments[0])
        for variable in variables { try Self.check(variable.name, commands) }
        program = KeptProgram(
            path: path,
            arguments: arguments,
            environment: [],
            input: with["input"]?.contentBytes ?? []
        )
        program.limits = try Self.limits(with, allowances)
        let texts = (Self.programTexts + ["directory"]).flatMap { with[$0]?.texts ?? [] }
        let named = allowances.tenant == nil ? [] : MentionedPaths(in: texts, folders: []).named
        confinement = try Confinement(of: path, named: named, allowances)
        self.with = with
        directory = try with.text("directory").map { path in
            do {
                return try commands.allowsAll && path.hasPrefix("/")
                    ? Descriptor(folder: path) : folders.locate(path).openFolder()
            } catch let failure as JobFailure where !failure.isFinal {
                throw JobFailure("NOT_STARTED", failure.text)
            }
        }
    }

    /// Never empty.
    static func commandLine(_ with: JobArguments) throws -> [String] {
        let script = try with.text("script").map(StrictScript.commandLine)
        let command = try with.texts("command")
        guard let words = script ?? command, script == nil || command == nil, words.first?.isEmpty == false else {
            throw JobFailure.invalid("Give either a list for 'with.command' or a text for 'with.script'")
        }
        let arguments = words + (try with.texts("arguments") ?? [])
        let variables = try with.pairs("env")
        guard !(arguments + variables.map(\.value)).contains(where: { $0.utf8.contains(0) }) else {
            throw JobFailure.invalid("The command and its environment must not contain a NUL character")
        }
        for (name, _) in variables
        where name.isEmpty || !name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }) {
            throw JobFailure.invalid("The name \(quoted(name)) in 'with.env' may have only letters, digits and '_'")
        }
        return arguments
    }

    /// Variables like `LD_PRELOAD` make an allowed program run any other, and no list of them is ever complete.
    private static func check(_ name: String, _ commands: AllowedCommands) throws {
        guard commands.allowsAll || name.hasPrefix("JOB_") else {
            throw JobFailure.notAllowedHere("The name \(quoted(name)) in 'with.env' must begin with JOB_")
        }
    }

    private static func limits(_ with: JobArguments, _ allowances: Allowances) throws -> cjobs_program {
        let given = try with.object("limits")
        func limit(_ name: String) throws -> UInt64 { UInt64(try given?.integer(name) ?? 0) }
        var limits = cjobs_program()
        let megabytes = try allowances.megabytes(
            asked: given?.integer("memoryMegabytes"),
            in: "'with.limits.memoryMegabytes'",
            standard: nil
        )
        (limits.memory_bytes, limits.file_bytes) = (UInt64(megabytes ?? 0) << 20, try limit("fileMegabytes") << 20)
        (limits.cpu_seconds, limits.open_files) = (try limit("cpuSeconds"), try limit("openFiles"))
        return limits
    }

    func run(_ attempt: Attempt, _ files: ShellFiles) throws -> JSONValue {
        try attempt.check()
        let folder: RunnerFolder
        do { folder = try RunnerFolder(in: confinement?.temporaryFolder) } catch {
            throw JobFailure("NOT_STARTED", (error as? JobFailure)?.text ?? "\(error)")
        }
        defer { folder.remove() }
        let home = folder.home
        try files.provide(in: home)
        attempt.noteEffect()
        var program = program
        program.environment = environment(home: home, attempt)
        let directory = try directory ?? Descriptor(folder: home)
        let chosen = Set(variables.map(\.name))
        confinement?.apply(to: &program, home: home, directory: directory, variables: chosen)
        let advice = "Write it to a file, and save that with 'outputFiles'"
        var capture = try ProgramCapture(with, attempt, advice: advice)
        defer { capture.finish() }
        let (ending, leftovers) = try program.run(in: directory, attempt) { capture.receive($1, from: $0) }
        capture.finish()
        if leftovers > 0, !attempt.isStopped { attempt.note("Processes that the program left behind were killed.") }
        let result = try capture.result(of: ending)
        if result["status"] != .string("skip") { try files.collect(from: home) }
        return .object(result)
    }

    private func environment(home: String, _ attempt: Attempt) -> [String] {
        var all = ["PATH": AllowedCommands.searchPath, "HOME": home, "LANG": "C.UTF-8"]
        for (name, value) in variables + attempt.programVariables { all[name] = value }
        for texts in attempt.connection.map({ [$0.settings, $0.secrets] }) ?? [] {
            for (name, value) in texts { all["CONNECTION_\(name.uppercased())"] = value }
        }
        return all.map { "\($0.key)=\($0.value)" }.sorted()
    }
}

extension ShellJob: JobRules {
    static func check(_ with: JobArguments) throws {
        _ = try commandLine(with)
        _ = try ProgramCapture.meanings(with)
    }

    static func failure(insteadOf result: JSONValue, _ with: JobArguments) throws -> JobFailure? {
        guard let code = result.objectValue?["exitCode"]?.int64Value.map({ Int($0) }) else { return nil }
        let meaning = try ProgramCapture.meanings(with)[String(code)] ?? "retry"
        return ProgramCapture.failure(code, meaning, "the program ended with exit code \(code)")
    }

    static func isFinal(_ code: String, _ with: JobArguments) throws -> Bool? {
        try JobFailure.number(after: "EXIT_", in: code).map { try ProgramCapture.meanings(with)[String($0)] == "fail" }
    }
}

extension Attempt {
    /// The environment variables that describe the job and this attempt.
    var programVariables: [(name: String, value: String)] {
        environment + [("THALWEG_IDEMPOTENCY_KEY", idempotencyKey), ("THALWEG_ATTEMPT", String(number))]
    }
}
