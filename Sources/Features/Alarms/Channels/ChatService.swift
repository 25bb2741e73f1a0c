import Basics
import JSON

/// A chat service that takes messages at a secret URL. Texts may come from processes, so none is sent as markup.
enum ChatService: Sendable {
    case slack, teams

    /// Of all lines together, without links. Even escaped, that fits Slack's 40,000 characters and the 28 KB of Teams.
    private static let characterLimit = 3_500

    /// Teams shows no more buttons on a card.
    private static let buttonLimit = 6

    /// - Parameter links: addresses that end some of the lines.
    func message(title: String, lines: [String], links: [String]) -> JSONValue {
        let lines = Self.shortened(lines) { line in links.contains { line == "Run: \($0)" } }
        switch self {
        case .slack:
            // Otherwise `<!channel>` would notify everybody.
            let text = XMLText.escapedMarkup(([title] + lines).joined(separator: "\n"), quotes: false)
            return JSONValue(members: ["text": .string(text), "mrkdwn": .bool(false)])
        case .teams:
            let body = [Self.paragraph(title, weight: "Bolder")] + lines.map { Self.paragraph($0, weight: "Default") }
            // The text of a card has no links.
            let buttons = links.prefix(Self.buttonLimit).map { link in
                let title = "Open run \(link.split(separator: "/").last ?? "")"
                return JSONValue(members: [
                    "type": .string("Action.OpenUrl"), "title": .string(title), "url": .string(link),
                ])
            }
            let card = JSONValue(members: [
                "type": .string("AdaptiveCard"), "version": .string("1.2"), "body": .array(body),
                "actions": .array(buttons),
            ])
            let attachment = JSONValue(members: [
                "contentType": .string("application/vnd.microsoft.card.adaptive"), "content": card,
            ])
            return JSONValue(members: ["type": .string("message"), "attachments": .array([attachment])])
        }
    }

    /// Cuts the longest lines to one length. Half a link would be useless.
    private static func shortened(_ lines: [String], except isLink: (String) -> Bool) -> [String] {
        var rest = characterLimit
        let lengths = lines.filter { !isLink($0) }.map(\.unicodeScalars.count).sorted()
        for (place, length) in lengths.enumerated() {
            let room = rest / (lengths.count - place)
            guard length <= room else {
                return lines.map {
                    isLink($0) || $0.unicodeScalars.count <= room
                        ? $0 : String($0.unicodeScalars.prefix(room - 1)) + "…"
                }
            }
            rest -= length
        }
        return lines
    }

    /// A `TextBlock` would be read as Markdown.
    private static func paragraph(_ text: String, weight: String) -> JSONValue {
        let run = JSONValue(members: ["type": .string("TextRun"), "text": .string(text), "weight": .string(weight)])
        return JSONValue(members: ["type": .string("RichTextBlock"), "inlines": .array([run])])
    }
}
