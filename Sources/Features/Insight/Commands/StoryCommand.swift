import Basics
import CommandLineClient
package import CommandParsing
import JSON

package struct StoryCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "story",
        abstract: "Show who did what to a process instance, and when.",
        discussion: """
            Lists who started, approved, reassigned, migrated or changed the instance and those that it called, with \
            their messages, timers and incidents. Readers of the audit log also see the requests that were refused.

            Example:
              thalweg story 2251799813685252
            """
    )
    private static let gapTexts = [
        "EVENTS": "The oldest events are no longer kept. For their time, the story has only starts, completed tasks, "
            + "recorded changes and the audit log's entries.",
        "TASKS": "User tasks are left out. Ask an administrator for READ_USER_TASK on the process.",
        "CALLED_INSTANCES": "Only the first 10,000 called instances are included.",
    ]

    @Argument(help: "Key of the process instance.", transform: KeyArgument.argument)
    var key: KeyArgument

    @OptionGroup var common: CommonOptions

    package init() {}

    package func run() async throws {
        try await common.perform { session in
            let (items, gaps) = try await session.withProgress({ "reading the story" }) { try await self.read(session) }
            let result = JSONValue(members: ["items": .array(items), "gaps": .array(gaps.map { .string($0) })])
            try session.show(result) { lines(items.map { $0.read(as: StoryLine.self) }) }
            for gap in gaps { Console.note(Self.gapTexts[gap] ?? gap) }
        }
    }

    private func read(_ session: Session) async throws -> (items: [JSONValue], gaps: [String]) {
        var (items, gaps, query) = ([JSONValue](), Set<String>(), "")
        while true {
            let path = "/process-instances/\(key.text)/story" + query
            let answer = try await session.connection.send(
                APIRequest(method: .get, root: APIRequest.ownRoot, path: path, subject: "process instance \(key)")
            )
            let page = answer.read(as: StoryPage.self)
            items += answer.member("items")?.arrayValue ?? []
            gaps.formUnion(page.gaps)
            guard page.hasMore else {
                return (items.sorted { $0.text("time") < $1.text("time") }, gaps.sorted())
            }
            query = "?after=" + page.cursor.percentEncoded
        }
    }

    /// Nothing is cut to the terminal's width, because a reason is what an auditor reads.
    private func lines(_ items: [StoryLine]) -> [String] {
        let rows =
            [["TIME", "WHO", "WHAT", "ON", "DETAIL"]]
            + items.map { item in
                let called = item.instance == key.text ? "" : item.instance
                return [
                    TerminalText.timestamp(DateTime.text(item.time)), item.actor ?? "-", item.action,
                    [called, item.elementID ?? ""].filter { !$0.isEmpty }.joined(separator: " "), item.detail,
                ].map(TerminalText.sanitized)
            }
        let widths = (0..<4).map { column in rows.map { $0[column].count }.max() ?? 0 }
        return rows.map { row in
            let line = zip(row, widths).map { $0 + String(repeating: " ", count: $1 + 2 - $0.count) }.joined() + row[4]
            return String(line.reversed().drop { $0 == " " }.reversed())
        }
    }
}
