import JSON
import JobKit
import ProcessKit

/// Makes a job's log and result of what a program writes. That is masked first, so that no cut can leave half a
/// secret.
struct ProgramCapture {
    private static let errorBytes = 2_000

    private let attempt: Attempt
    private let format: String
    private let meanings: [String: String]
    private let advice: String
    private let limit = JobLimits.resultBytes
    private var masks: [SecretMask]
    /// For the output as a result, which loses less than the log does.
    private var dataMask: SecretMask
    private var progress: [UInt8] = []
    private var output: [UInt8] = []
    private var isCut = false
    /// Their end.
    private var errors: [UInt8] = []

    /// - Parameter advice: what to do with output that cannot be a result.
    init(_ with: JobArguments, _ attempt: Attempt, advice: String) throws {
        (self.attempt, self.advice) = (attempt, advice)
        (format, meanings) = (try with.word("output"), try Self.meanings(with))
        masks = KeptProgram.Outlet.allCases.map { _ in attempt.secrets }
        dataMask = attempt.secrets.forEvents.forData
        if attempt.hidesOutput { attempt.note("The output is sensitive, so it is not in this log.") }
    }

    mutating func receive(_ chunk: [UInt8], from outlet: KeptProgram.Outlet, isLast: Bool = false) {
        let bytes = masks[outlet.rawValue - 1].pass(chunk, isLast: isLast)
        switch outlet {
        case .output:
            if !attempt.hidesOutput { attempt.write(bytes, to: .output) }
            guard !isCut else { return }
            let data = dataMask.pass(chunk, isLast: isLast)
            isCut = output.count + data.count > limit
            output += data[..<min(data.count, limit - output.count)]
        case .errors:
            attempt.write(bytes, to: .errors)
            errors.append(bytes[...], keepingLast: Self.errorBytes)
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

    /// The last lines of standard error, to end a message with.
    var details: String {
        let lines = String(decoding: errors, as: UTF8.self).split(whereSeparator: \.isNewline).suffix(10)
        return lines.isEmpty ? "" : ": " + lines.joined(separator: "\n")
    }

    /// Call `finish` first.
    func result(of ending: ChildProcess.Ending) throws -> JSONObject {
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
            do { result.set("output", try parsedOutput()) } catch let failure as JobFailure where format == "text" {
                // Most programs print only for the log, so this is a fault only if the output is read.
                result.omit("output", because: failure.text)
            }
            if dataMask.hasMasked, format != "none" { attempt.noteMaskedResult() }
            return result
        }
    }

    private func parsedOutput() throws -> JSONValue {
        let bytes = output
        if format == "none" { return .null }
        let tooLarge = JobFailure.tooLarge("The program's output is larger than 2 MiB. \(advice)")
        if isCut { throw tooLarge }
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

    static func meanings(_ with: JobArguments) throws -> [String: String] {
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

    static func failure(_ code: Int, _ meaning: String, _ text: String) -> JobFailure? {
        meaning == "retry" || meaning == "fail" ? JobFailure("EXIT_\(code)", text, isFinal: meaning == "fail") : nil
    }
}
