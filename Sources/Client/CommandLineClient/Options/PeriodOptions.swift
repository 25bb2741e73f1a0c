import Basics
import CommandParsing

/// Chooses instances by when they ended.
package struct PeriodOptions: ParsableArguments {
    @Option(
        name: [.customLong("from"), .customLong("since")],
        help: ArgumentHelp(
            "Only instances that ended since then: 7d, 2026-03-01 or 2026-03-01T12:00:00Z.",
            valueName: "time"
        ),
        transform: { try PeriodOptions.time($0) }
    )
    var from: String?

    @Option(
        name: [.customLong("to"), .customLong("until")],
        help: ArgumentHelp("Only instances that ended before then.", valueName: "time"),
        transform: { try PeriodOptions.time($0) }
    )
    var to: String?

    package init() {}

    /// A day alone means its beginning in UTC.
    private static func time(_ text: String) throws -> String {
        let isDay = text.utf8.count == 10 && text.split(separator: "-").count == 3
        return try TimeArgument.argument(isDay ? text + "T00:00:00Z" : text)
    }

    /// A query with its `?`, or nothing.
    package func query(and others: [(String, String?)]) -> String {
        let all: [(String, String?)] = [("from", from), ("to", to)] + others
        let pairs: [String] = all.compactMap { name, value in value.map { "\(name)=\($0.percentEncoded)" } }
        return pairs.isEmpty ? "" : "?" + pairs.joined(separator: "&")
    }
}
