import BuiltInJobs
import Bundles
package import CommandLineClient
import CommandParsing
import DMN
package import FEELChecking
package import JSON

/// Something in a file that stops no deployment, unless `--strict` is given.
package struct FileWarning: Sendable {
    package let file: String
    /// One line, which starts with the file.
    package let text: String
    /// Nil for a warning that is not the checker's, such as one about an ignored setting.
    package let placed: PlacedFinding?

    package init(_ placed: PlacedFinding, in file: String) {
        self.file = file
        self.text = placed.warning(in: file)
        self.placed = placed
    }

    package init(_ text: String, in file: String) {
        self.file = file
        self.text = text
        self.placed = nil
    }

    /// Those of files that are deployed together.
    ///
    /// - Parameter variables: the cluster variables of their project.
    package static func all(in files: [ExpressionReview.File], variables: JSONObject = JSONObject()) -> [FileWarning] {
        let review = ExpressionReview(files, variables: variables)
        let decisions = files.filter { ResourceLint.hasDecisions($0.name) }.map {
            DMNFile(name: $0.name, bytes: $0.content)
        }
        return files.flatMap { name, content in
            let texts =
                CompiledBundle.warnings(of: content, fileName: name, jobs: BuiltInJobs.declarations)
                + SettingReview.warnings(in: content, of: name)
                + ResourceLint.warnings(in: content, of: name, beside: decisions)
            return texts.map { FileWarning($0, in: name) }
                + review.findings(in: (name, content)).map { FileWarning($0, in: name) }
        }
    }

    /// Those about services, which assume that the files are all there is.
    static func ofServices(in files: [ExpressionReview.File], beside decisions: [DMNFile]) -> [FileWarning] {
        ResourceLint.serviceWarnings(in: files, beside: decisions).map {
            FileWarning($0, in: String($0.prefix { $0 != ":" }))
        }
    }

    /// With the fields of an error of `lint`.
    var document: JSONValue {
        var fields = JSONFields()
        fields["file"] = .string(self.file)
        fields["line"] = .integer(self.placed?.line ?? 1)
        fields["column"] = .integer(1)
        fields["elementId"] = self.placed?.elementID.map { .string($0) } ?? .null
        fields["rule"] = .string(self.placed?.finding.code.rawValue ?? "warning")
        fields["message"] = .string(self.placed?.finding.message ?? self.text)
        fields["advice"] = .string(self.placed?.finding.advice ?? "")
        return fields.value
    }
}

/// The option `--strict`.
package struct StrictOption: ParsableArguments {
    @Flag(name: .customLong("strict"), help: "Treat warnings as errors.")
    package var isOn = false

    package init() {}

    /// Prints warnings to standard error.
    ///
    /// - Throws: if there are any, and they count as errors.
    package static func report(_ warnings: [FileWarning], isStrict: Bool) throws(ClientFailure) {
        for warning in warnings { Console.note(TerminalText.sanitized(warning.text)) }
        guard isStrict, !warnings.isEmpty else { return }
        let count = warnings.count == 1 ? "1 warning" : "\(warnings.count) warnings"
        throw .refused("--strict allows no warnings, and there \(warnings.count == 1 ? "is" : "are") \(count)")
    }
}
