/// Finds the clients of Operate's and Tasklist's `/v1` APIs among a project's dependencies.
enum BuildFile {
    private static let names = ["pom.xml", "package.json"]
    private static let endings = [".gradle", ".gradle.kts", ".versions.toml"]
    /// Artifacts of Maven and packages of npm that do nothing else.
    private static let clients = [
        "camunda-operate-client-java", "java-client-operate", "java-client-operate-compat",
        "spring-boot-starter-camunda-operate", "camunda-tasklist-client-java", "spring-boot-starter-camunda-tasklist",
        "@camunda8/operate", "@camunda8/tasklist", "operate-api-client",
    ]
    /// It has those clients beside others.
    private static let collection = "@camunda8/sdk"

    static func isNamed(_ path: String) -> Bool {
        names.contains(String(path.split(separator: "/").last ?? "")) || endings.contains(where: path.hasSuffix)
    }

    /// - Returns: each once, with whether the project surely uses the `/v1` APIs.
    static func clients(in content: [UInt8], of path: String) -> [(name: String, isCertain: Bool)] {
        let text = withoutComments(String(decoding: content, as: UTF8.self), of: path)
        let words = Set(text.split { !$0.isLetter && !$0.isNumber && !"@/-_".contains($0) })
        return (clients + [collection]).filter { words.contains($0[...]) }.map { ($0, $0 != collection) }
    }

    private static func withoutComments(_ text: String, of path: String) -> String {
        guard path.hasSuffix(".xml") else {
            let lines = text.split(whereSeparator: \.isNewline).map { $0.drop(while: \.isWhitespace) }
            return lines.filter { line in !["//", "/*", "*", "#"].contains(where: line.hasPrefix) }.joined(
                separator: "\n"
            )
        }
        // An exclusion names what the project does without.
        return [("<!--", "-->"), ("<exclusions>", "</exclusions>")].reduce(text) { text, marks in
            let pieces = text.split(separator: marks.0, omittingEmptySubsequences: false)
            let rest = pieces.dropFirst().map { piece in
                piece.firstRange(of: marks.1).map { piece[$0.upperBound...] } ?? ""
            }
            return (pieces.prefix(1) + rest).joined(separator: " ")
        }
    }
}
