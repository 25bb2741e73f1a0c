import Foundation

extension Mutant {
    /// A CSV, JSON or XML file with each of the gaps that real data has.
    static func all(ofData text: String, named path: String) throws -> [Mutant] {
        var changes = [("empty file", ""), ("cut off", String(text.dropLast(2)))]
        changes += try path.hasSuffix(".csv") ? Self.changes(ofCSV: text) : Self.changes(ofDocument: text, path)
        return changes.map { Mutant(name: "\(path): \($0.0)", text: $0.1) }
    }

    /// Values change in the first row only.
    private static func changes(ofCSV text: String) -> [(String, String)] {
        let rows = text.split(separator: "\n").map { $0.split(separator: ",").map(String.init) }
        func written(_ rows: [[String]]) -> String { rows.map { $0.joined(separator: ",") + "\n" }.joined() }
        var changes = [("cut off after a line", written(rows.dropLast()))]
        for (column, name) in rows[0].enumerated() {
            let cells = [("renamed", 0, "other"), ("empty", 1, ""), ("padded", 1, rows[1][column] + "  ")]
            for (kind, row, value) in cells {
                var changed = rows
                changed[row][column] = value
                changes.append(("\(kind) \(name)", written(changed)))
            }
        }
        return changes
    }

    private static func changes(ofDocument text: String, _ path: String) throws -> [(String, String)] {
        let isXML = path.hasSuffix(".xml")
        let whole = NSRange(text.startIndex..., in: text)
        let names = try NSRegularExpression(pattern: isXML ? #"<(\w+)>[^<\n]"# : #""(\w+)":"#)
            .matches(in: text, range: whole).compactMap { Range($0.range(at: 1), in: text).map { String(text[$0]) } }
        var changes: [(String, String)] = []
        for name in Set(names).sorted() {
            let rules: [(kind: String, pattern: String, template: String, isEverywhere: Bool)] =
                isXML
                ? [
                    ("renamed", "(</?)\(name)>", "$1other>", true), ("empty", "(<\(name)>)[^<]*", "$1", false),
                    ("padded", "(<\(name)>[^<]*)", "$1  ", false),
                ]
                : [
                    ("renamed", "\"\(name)\":", "\"other\":", true),
                    ("number as text", "(\"\(name)\": )([0-9.]+)", "$1\"$2\"", true),
                    ("empty", "(\"\(name)\": )(\"[^\"]*\"|[0-9.]+)", "$1null", false),
                    ("padded", "(\"\(name)\": \"[^\"]*)", "$1  ", false),
                ]
            for rule in rules {
                let pattern = try NSRegularExpression(pattern: rule.pattern)
                guard let first = pattern.firstMatch(in: text, range: whole) else { continue }
                let range = rule.isEverywhere ? whole : first.range
                let changed = pattern.stringByReplacingMatches(in: text, range: range, withTemplate: rule.template)
                changes.append(("\(rule.kind) \(name)", changed))
            }
        }
        return changes
    }
}
