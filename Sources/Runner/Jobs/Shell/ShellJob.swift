import CJobs
import Glibc
import JSON
import JobKit
import ProcessKit

/// `thalweg:shell`.
struct ShellJob {
    private static let errorBytes = 2_000

    private var program: KeptProgram
    /// Nil for a folder of its own.
    private let directory: Descriptor?
    private let variables: [(name: String, value: String)]
    private let confinement: Confinement?
    private let format: String
    private let meanings: [String: String]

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
        format = try with.word("output")
        meanings = try Self.meanings(with)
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
    private static func commandLine(_ with: JobArguments) throws -> [String] {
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

    private static func meanings(_ with: JobArguments) throws -> [String: String] {
        var meanings = ["0": "ok"]
        guard let codes = try with.object("exitCodes") else { return meanings }
        for member in codes.members {
            guard let code = UInt8(member.key) else {
                throw JobFailure.invalid(
                    "The codes in 'with.exitCodes' must be from 0 to 255, not \(quoted(member.key))"
                )
            }
            meanings[String(code)] = try codes.word(member.key)
        }
        return meanings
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
        var capture = Capture(attempt)
        defer { capture.finish() }
        let (ending, leftovers) = try program.run(in: directory, attempt) { capture.receive($1, from: $0) }
        capture.finish()
        if leftovers > 0, !attempt.isStopped { attempt.note("Processes that the program left behind were killed.") }
        let errors = String(decoding: capture.errors, as: UTF8.self).split(whereSeparator: \.isNewline).suffix(10)
        let details = errors.isEmpty ? "" : ": " + errors.joined(separator: "\n")
        switch ending {
        case .signaled(let number): throw JobFailure("SIGNAL_\(number)", "the program was killed\(details)")
        case .exited(let code):
            let meaning = meanings[String(code)] ?? "retry"
            if let failure = Self.failure(Int(code), meaning, "the program ended with \(ending)\(details)") {
                throw failure
            }
            var result = JSONObject()
            result.set("exitCode", .int(Int64(code)))
            result.set("status", .string(meaning))
            do { result.set("output", try output(capture)) } catch let failure as JobFailure where format == "text" {
                // Most programs print only for the log, so this is a fault only if the output is read.
                result.omit("output", because: failure.text)
            }
            if meaning != "skip" { try files.collect(from: home) }
            if capture.dataMask.hasMasked, format != "none" { attempt.noteMaskedResult() }
            return .object(result)
        }
    }

    private func environment(home: String, _ attempt: Attempt) -> [String] {
        var all = ["PATH": AllowedCommands.searchPath, "HOME": home, "LANG": "C.UTF-8"]
        for (name, value) in variables + attempt.environment { all[name] = value }
        (all["THALWEG_IDEMPOTENCY_KEY"], all["THALWEG_ATTEMPT"]) = (attempt.idempotencyKey, String(attempt.number))
        for texts in attempt.connection.map({ [$0.settings, $0.secrets] }) ?? [] {
            for (name, value) in texts { all["CONNECTION_\(name.uppercased())"] = value }
        }
        return all.map { "\($0.key)=\($0.value)" }.sorted()
    }

    private func output(_ capture: Capture) throws -> JSONValue {
        let bytes = capture.output
        if format == "none" { return .null }
        let advice = "Write it to a file, and save that with 'outputFiles'"
        let tooLarge = JobFailure.tooLarge("The program's output is larger than 2 MiB. \(advice)")
        if capture.isCut { throw tooLarge }
        guard String(validating: bytes, as: UTF8.self) != nil else {
            throw JobFailure("BAD_OUTPUT", "The program's output is not UTF-8. \(advice)")
        }
        if format == "lines" { return .lines(bytes) }
        if format == "text" {
            let text = JSONValue.decoded(bytes.dropLast(bytes.last == 10 ? 1 : 0))
            // The rest of the result needs room too.
            guard text.serialized().count < JobLimits.resultBytes - 64 else { throw tooLarge }
            return text
        }
        do {
            return try JSONParser.parse(bytes)
        } catch {
            throw JobFailure("BAD_OUTPUT", "Standard output is not JSON: \(error)")
        }
    }

    /// What a program writes: masked first, so that no cut can leave half a secret.
    private struct Capture {
        private let attempt: Attempt
        private let limit = JobLimits.resultBytes
        private var masks: [SecretMask]
        /// For the output as a result, which loses less than the log does.
        private(set) var dataMask: SecretMask
        private var progress: [UInt8] = []
        private(set) var output: [UInt8] = []
        private(set) var isCut = false
        /// Their end.
        private(set) var errors: [UInt8] = []

        init(_ attempt: Attempt) {
            self.attempt = attempt
            masks = KeptProgram.Outlet.allCases.map { _ in attempt.secrets }
            dataMask = attempt.secrets.forEvents.forData
        }

        mutating func receive(_ chunk: [UInt8], from outlet: KeptProgram.Outlet, isLast: Bool = false) {
            let bytes = masks[outlet.rawValue - 1].pass(chunk, isLast: isLast)
            switch outlet {
            case .output:
                attempt.write(bytes, to: .output)
                guard !isCut else { return }
                let data = dataMask.pass(chunk, isLast: isLast)
                isCut = output.count + data.count > limit
                output += data[..<min(data.count, limit - output.count)]
            case .errors:
                attempt.write(bytes, to: .errors)
                errors.append(bytes[...], keepingLast: ShellJob.errorBytes)
            case .progress:
                progress.append(bytes[...], keepingLast: 1_024)
                let lines = progress.split(separator: 10, omittingEmptySubsequences: false)
                progress = Array(lines.last ?? [])
                if let line = lines.dropLast().last { attempt.progress(String(decoding: line, as: UTF8.self)) }
            }
        }

        mutating func finish() {
            for outlet in KeptProgram.Outlet.allCases { receive([], from: outlet, isLast: true) }
        }
    }
}

extension ShellJob: JobRules {
    static func check(_ with: JobArguments) throws {
        _ = try commandLine(with)
        _ = try meanings(with)
    }

    static func failure(insteadOf result: JSONValue, _ with: JobArguments) throws -> JobFailure? {
        guard let code = result.objectValue?["exitCode"]?.int64Value.map({ Int($0) }) else { return nil }
        return failure(code, try meanings(with)[String(code)] ?? "retry", "the program ended with exit code \(code)")
    }

    static func isFinal(_ code: String, _ with: JobArguments) throws -> Bool? {
        try JobFailure.number(after: "EXIT_", in: code).map { try meanings(with)[String($0)] == "fail" }
    }

    private static func failure(_ code: Int, _ meaning: String, _ text: String) -> JobFailure? {
        meaning == "retry" || meaning == "fail" ? JobFailure("EXIT_\(code)", text, isFinal: meaning == "fail") : nil
    }
}
