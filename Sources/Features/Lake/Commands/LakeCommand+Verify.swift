import CommandLineClient
import CommandParsing
import JSON

extension LakeCommand {
    struct Verify: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "verify",
            abstract: "Read all tables, and compare them with the history that is still kept.",
            discussion: """
                Exits with 1 if they differ and were not repaired. New rows wait meanwhile.

                Example:
                  thalweg lake verify
                  thalweg lake verify --repair
                """
        )

        @Flag(help: "Add missing rows, remove extra ones, and give up files that cannot be read.")
        var repair = false

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await common.perform { session in
                let progress = Task { if session.terminal.showsProgress { try await Self.showProgress(session) } }
                defer { progress.cancel() }
                let body = JSONValue(LakeVerificationRequest(repair: repair))
                let answer = try await session.connection.send(request("verification", body))
                let report = answer.read(as: LakeVerificationReport.self)
                try session.show(answer) { Self.lines(report, width: session.terminal.width) }
                guard repair || report.isSound else {
                    throw ClientFailure.refused("the lake is damaged; run 'thalweg lake verify --repair'")
                }
            }
        }

        private static func showProgress(_ session: Session) async throws {
            var shown: String?
            while true {
                try await Task.sleep(for: .seconds(2))
                let request = APIRequest(.get, "lake", root: APIRequest.ownRoot, about: "the lake")
                let day = try await session.connection.send(request).read(as: LakeStatus.self).verifying
                if let day, day != shown { Console.note(TerminalText.sanitized("reading \(day)")) }
                shown = day
            }
        }

        private static func lines(_ report: LakeVerificationReport, width: Int?) -> [String] {
            var table = Table([
                .text("TABLE"), .number("ROWS"), .number("MISSING"), .number("EXTRA"), .number("DAMAGED FILES"),
            ])
            for item in report.tables {
                table.append([
                    item.name, "\(item.rows)", "\(item.missingRows)", "\(item.extraRows)", "\(item.damagedFiles)",
                ])
            }
            var notes = report.problems + gapLines(report.gaps)
            if let from = report.comparedFrom {
                notes.append("rows from before \(from) were only read, because their events have expired")
            }
            if report.isSound { notes.append("the lake agrees with the history") }
            if report.isRepaired { notes.append("the lake is repaired") }
            return (report.tables.isEmpty ? [] : table.lines(fitting: width)) + notes.map(TerminalText.sanitized)
        }
    }
}
