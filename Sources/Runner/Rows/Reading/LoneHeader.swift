import JobKit

/// Tells a table without rows from the error message that a server has delivered in its place.
enum LoneHeader {
    private static let errorWords: Set<String> = [
        "denied", "error", "exception", "expired", "failed", "fehler", "forbidden", "invalid", "maintenance",
        "timeout", "unauthorized", "unavailable",
    ]

    /// - Parameter names: those of a header that no row follows, and that no schema has confirmed.
    /// - Parameter width: how many columns the job has named, if it has.
    static func check(_ names: [String], width: Int?) throws {
        guard isMessage(names) || width.map({ names.count < $0 }) == true else { return }
        throw JobFailure.badContent(
            "The file has only one line, which is no header: \(quoted(names.joined(separator: ",").prefix(200))). "
                + "Fetch the file again. If it does mean that there are no rows, name its columns in 'schema', "
                + "or set allowEmpty: true"
        )
    }

    private static func isMessage(_ names: [String]) -> Bool {
        func words(_ text: String) -> [Substring] { text.split { !$0.isLetter && !$0.isNumber && $0 != "_" } }
        guard let first = names.first, let last = names.last else { return false }
        if first.hasPrefix("<") || first.hasPrefix("{") || first.lowercased().hasPrefix("error:") { return true }
        if last.hasSuffix(".") || last.hasSuffix("!"), last.split(separator: " ").count >= 3 { return true }
        // In prose a blank follows each comma.
        guard names.dropFirst().allSatisfy({ $0.hasPrefix(" ") }) else { return false }
        let all = names.flatMap(words)
        if names.count == 1, all.count >= 3 || first.hasSuffix("!") { return true }
        let isProse = names.contains { words($0).count >= 3 } || names.count == 1
        return isProse && (all.count >= 6 && names.count <= 3 || all.contains { errorWords.contains($0.lowercased()) })
    }
}
