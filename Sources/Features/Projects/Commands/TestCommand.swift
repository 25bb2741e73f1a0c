import CommandLineClient
package import CommandParsing
import JSON
import ProcessKit
import ProcessesFeature

package struct TestCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "test",
        abstract: "Test a project's processes and decisions without a server.",
        discussion: """
            Examples:
              thalweg test .
              thalweg test record 2251799813685249 --output incident.test.yaml
            """,
        subcommands: [Run.self, RecordCommand.self],
        defaultSubcommand: Run.self
    )

    package init() {}

    struct Run: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "run",
            abstract: "Run every *.test.yaml in a project's folder.",
            discussion: """
                The exit code is 0 if all tests pass, 1 if one fails or the coverage is too low, and 2 if a file is \
                invalid or there is no test. With --strict, a file with a warning is invalid.

                Examples:
                  thalweg test . --junit report.xml --coverage coverage.html
                  thalweg test . --filter timeout
                """
        )

        @Argument(help: "The project's folder, or one test file in it.", completion: .file())
        var path = "."

        @Option(help: ArgumentHelp("Run only the tests whose file or name contains this.", valueName: "text"))
        var filter: String?

        @Option(help: ArgumentHelp("Write the results as JUnit XML.", valueName: "file"))
        var junit: String?

        @Option(help: ArgumentHelp("Write the coverage as an HTML page with diagrams.", valueName: "file"))
        var coverage: String?

        @Option(help: ArgumentHelp("Fail if less of all flows and rules is covered.", valueName: "percent"))
        var minCoverage = 0

        @OptionGroup var strict: StrictOption
        @OptionGroup var environment: EnvironmentOptions

        @Flag(name: .customLong("json"), help: "Print JSON instead of text.")
        var isJSON = false

        func validate() throws {
            guard (0...100).contains(minCoverage) else {
                throw ValidationError("--min-coverage must be from 0 to 100.")
            }
        }

        func run() async throws {
            Interrupts.ignoreBrokenPipes()
            var report = TestReport(minimumCoverage: minCoverage)
            do {
                let (root, file) = try located()
                try await test(projectAt: root, prefix: "", only: file, into: &report)
                guard !report.results.isEmpty else {
                    let which = filter.map { "whose file or name contains '\($0)'" } ?? "in a file named *.test.yaml"
                    throw ClientFailure.usage("\(path) has no test \(which)")
                }
                if let junit { try Files.write(report.junit.utf8, to: junit) }
                if let coverage { try Files.write(CoveragePage.html(report.coverage).utf8, to: coverage) }
                try Console.lines(isJSON ? [report.json.compactText] : report.summary.map(TerminalText.sanitized))
            } catch {
                guard let failure = ClientFailure(ofProject: error) else { throw error }
                CommonOptions.report(failure, isJSON: isJSON)
                throw ExitCode(failure.code.rawValue)
            }
            if let code = report.exitCode { throw ExitCode(code.rawValue) }
        }

        /// A single file belongs to the nearest folder with a manifest, or else to its own.
        private func located() throws -> (root: String, file: String?) {
            guard !Files.exists(path + "/.") else { return (path, nil) }
            let names = try Files.absolute(path).split(separator: "/")
            func folder(_ depth: Int) -> String { "/" + names[..<depth].joined(separator: "/") }
            let depth = names.indices.last { Files.exists("\(folder($0))/\(Project.manifestName)") } ?? names.count - 1
            return (folder(depth), names[depth...].joined(separator: "/"))
        }

        /// - Parameter prefix: the project's path within the folder that the user has named.
        private func test(projectAt root: String, prefix: String, only: String?, into report: inout TestReport)
            async throws
        {
            var subprojects: [String] = []
            do {
                let project = try Project(at: root)
                for note in project.files.notes(prefix: prefix) { Console.note(TerminalText.sanitized(note)) }
                subprojects = only == nil ? project.subprojects : []
                let paths = project.testPaths.filter { $0 == only ?? $0 }
                if !paths.isEmpty { try await test(paths, of: project, prefix: prefix, into: &report) }
            } catch {
                try add(TestResult(file: prefix.isEmpty ? root : prefix, invalid: error), to: &report)
            }
            for folder in subprojects {
                try await test(projectAt: "\(root)/\(folder)", prefix: "\(prefix)\(folder)/", only: nil, into: &report)
            }
        }

        private func test(_ paths: [String], of project: Project, prefix: String, into report: inout TestReport)
            async throws
        {
            var variables = JSONObject()
            let declared = try project.settings(environment, sections: [SettingKind.variable.section])
            for setting in declared { variables.set(setting.name, setting.definition) }
            let resources = try project.resources()
            // Tests need no schedules and subscriptions, so those may lack the values of an environment.
            let filtered = try? project.settings(
                environment,
                sections: [SettingKind.schedule, .subscription].map(\.section)
            )
            try StrictOption.report(Project.warnings(of: resources, declared + (filtered ?? [])), isStrict: strict.isOn)
            let bench = try TestBench(resources.map(\.stored), variables: variables)
            for path in paths {
                let (file, folder) = (prefix + path, path.split(separator: "/").dropLast().joined(separator: "/"))
                var tests: [TestCase] = []
                do {
                    let written = try YAMLValue(contentsOf: "\(project.root)/\(path)", named: file)
                    tests = try TestCase.all(in: written, folder: "\(project.root)/\(folder)")
                } catch {
                    try add(TestResult(file: file, invalid: error), to: &report)
                }
                for test in tests where filter.map({ file.contains($0) || test.name.contains($0) }) ?? true {
                    let start = ContinuousClock.now
                    let lines = try await bench.run(test)
                    let seconds = (ContinuousClock.now - start) / .seconds(1)
                    var result = TestResult(file: file, name: test.name, seconds: seconds, lines: lines)
                    result.warnings = bench.warnings
                    try add(result, to: &report)
                }
            }
            report.coverage += bench.coverage.subjects
        }

        private func add(_ result: TestResult, to report: inout TestReport) throws {
            report.results.append(result)
            if !isJSON { try Console.lines(result.text(Terminal.current().style)) }
        }
    }
}
