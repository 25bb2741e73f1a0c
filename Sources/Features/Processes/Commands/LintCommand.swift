import BPMNModel
import BPMNParsing
import BuiltInJobs
import Bundles
import CommandLineClient
package import CommandParsing
import DMN
import JSON

package struct LintCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "lint",
        abstract: "Check models, bundles, decisions, forms and types without a server.",
        discussion: """
            Reports what a deployment would reject. Each finding is one line with file, line, element (a dash if there \
            is none) and reason. The exit code is 1 if there are findings. Warnings, such as those about \
            expressions that can only give null, go to standard error and count only with --strict.

            Examples:
              thalweg lint order.bpmn
              thalweg lint --strict *.bpmn *.dmn *.form *.schema.json
              thalweg lint models/*.bpmn --json | jq -r .rule

            With --json each finding is one line of JSON with the fields file, line, column, elementId, rule, message \
            and advice.
            """
    )

    @Argument(
        help: ArgumentHelp("Files that end in .bpmn, .bundle.yaml, .service.yaml, .dmn or .form.", valueName: "file"),
        completion: .file()
    )
    var files: [String]

    @Flag(name: .customLong("json"), help: "Print JSON instead of text.")
    var isJSON = false

    @OptionGroup var strict: StrictOption

    package init() {}

    package func run() throws { try Self.check(self.files, isJSON: self.isJSON, isStrict: self.strict.isOn) }

    package static func check(_ files: [String], isJSON: Bool, isStrict: Bool) throws {
        var count = 0
        try ClientCommands.readingFiles(isJSON: isJSON) {
            let decisions = try files.filter(ResourceLint.hasDecisions).map {
                DMNFile(name: $0, bytes: try FileContents.read($0, limit: FileContents.deploymentBytesLimit))
            }
            var read: [ExpressionReview.File] = []
            for file in files {
                let content = try FileContents.resource(at: file)
                read.append((file, content))
                let lines = Self.lines(for: content, of: file, beside: decisions, isJSON: isJSON)
                Self.showHints(for: content, of: file)
                count += lines.count
                try Console.lines(lines)
            }
            let warnings = FileWarning.all(in: read) + FileWarning.ofServices(in: read, beside: decisions)
            guard isStrict else { return try StrictOption.report(warnings, isStrict: false) }
            count += warnings.count
            try Console.lines(warnings.map { isJSON ? $0.document.compactText : TerminalText.sanitized($0.text) })
        }
        if count > 0 { throw ExitCode(ClientFailure.Code.refused.rawValue) }
    }

    /// Not even `--strict` counts these.
    private static func showHints(for content: [UInt8], of file: String) {
        guard BundleFile.isNamed(file) else { return }
        let bundle = try? CompiledBundle.compile(content, fileName: file, jobs: BuiltInJobs.declarations)
        for job in bundle?.uncheckedJobs ?? [] {
            let text = "'\(job)' is taken for the job of a plug-in. The server checks it at deployment."
            Console.note(TerminalText.sanitized("\(file): warning: \(text)"))
        }
        guard let path = bundle?.localOutputs.first else { return }
        let text =
            "'\(path.prefix(100))' is on one machine's disk, and is lost with it. Use work://NAME between steps, and "
            + "object://COLLECTION/NAME for what outlives the run."
        Console.note(TerminalText.sanitized("\(file): hint: \(text)"))
    }

    /// What is wrong with one file, a line each.
    static func lines(for content: [UInt8], of file: String, beside decisions: [DMNFile] = [], isJSON: Bool) -> [String]
    {
        if let findings = ResourceLint.findings(in: content, of: file, beside: decisions) {
            return findings.map { isJSON ? Self.document($0, file).compactText : Self.line($0, file) }
        }
        do {
            if BundleFile.isNamed(file) {
                _ = try CompiledBundle.compile(content, fileName: file, jobs: BuiltInJobs.declarations)
            } else {
                _ = try BPMNParser.parse(content, resourceName: file)
            }
            return []
        } catch {
            var lines = error.findings.map { isJSON ? Self.document($0, file).compactText : Self.line($0, file) }
            if error.omittedCount > 0, !isJSON { lines.append("\(file): and \(error.omittedCount) more") }
            return lines
        }
    }

    private static func line(_ finding: ValidationFinding, _ file: String) -> String {
        TerminalText.sanitized(
            "\(file):\(finding.line): \(finding.elementID ?? "-"): \(finding.message)"
                + (finding.advice.isEmpty ? "" : " \(finding.advice)")
        )
    }

    private static func document(_ finding: ValidationFinding, _ file: String) -> JSONValue {
        var fields = JSONFields()
        fields["file"] = .string(file)
        fields["line"] = .integer(finding.line)
        fields["column"] = .integer(finding.column)
        fields["elementId"] = finding.elementID.map { .string($0) } ?? .null
        fields["rule"] = .string(finding.rule.rawValue)
        fields["message"] = .string(finding.message)
        fields["advice"] = .string(finding.advice)
        return fields.value
    }
}
