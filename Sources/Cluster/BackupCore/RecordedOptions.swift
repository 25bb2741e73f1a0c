import Records

/// The options that `serve` ran with when a backup was taken, without secrets.
package struct RecordedOptions: Hashable, Sendable {
    /// In a backup.
    package static let fileName = "options"

    /// Options that the restored data decides, or that concern one process only.
    private static let unrecorded: Set = ["--data", "--groups", "--stop-at-end-of-input"]
    private static let clusterOptions: Set = ["--election-priority", "--require-cluster", "--site"]

    /// Each is a name, followed by its values.
    private var options: [[String]] = []
    /// Names of the options that were left out because a value may hold a secret.
    private var withheld: [String] = []

    /// - Parameters:
    ///   - arguments: those after `serve`.
    ///   - folder: the working directory, for relative paths.
    ///   - pathOptions: the options that name files or folders.
    package init(arguments: [String], folder: String, pathOptions: Set<String>) {
        var given: [[String]] = []
        for word in arguments {
            if word.hasPrefix("--") {
                given.append(
                    word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
                )
            } else if !given.isEmpty {
                given[given.count - 1].append(word)
            }
        }
        for option in given where !Self.unrecorded.contains(option[0]) {
            let (name, values) = (option[0], option.dropFirst())
            // A URL can carry credentials before its host or in its query.
            if values.contains(where: { Self.isURL($0) && ($0.contains("@") || $0.contains("?")) }) {
                withheld.append(name)
            } else {
                let isPath = pathOptions.contains(name)
                options.append([name] + values.map { isPath && Self.isRelative($0) ? "\(folder)/\($0)" : $0 })
            }
        }
    }

    /// - Throws: `DecodingFailure`.
    package init(decoding bytes: [UInt8]) throws {
        (options, withheld) = try BackupEnvelope.decode(bytes) { reader in
            let options = try reader.list { try $0.list { try $0.string() } }
            return (options.filter { !$0.isEmpty }, try reader.list { try $0.string() })
        }
    }

    /// The content of the file.
    package func encoded() -> [UInt8] {
        BackupEnvelope.encode { writer in
            writer.write(UInt64(options.count))
            for words in options + [withheld] {
                writer.write(UInt64(words.count))
                for word in words { writer.write(word) }
            }
        }
    }

    /// The `thalweg.env` of a restored node, and what the operator has to supply beside it.
    package func configuration(data: String, isCluster: Bool, pathOptions: Set<String>)
        -> (text: String, toSupply: [String])
    {
        var (host, port) = ("127.0.0.1", "8080")
        var words: [String] = []
        var toSupply = withheld.map { "\($0): not recorded, because its URL may hold a secret" }
        for option in options where isCluster || !Self.clusterOptions.contains(option[0]) {
            let (name, text) = (option[0], option.joined(separator: " "))
            guard option.allSatisfy(Self.isPlain) else {
                toSupply.append("\(text): left out, because it needs quoting")
                continue
            }
            if pathOptions.contains(name), !option.dropFirst().allSatisfy(Self.isURL) {
                // Release 0.2.0 recorded some paths as they were given.
                let hint = option.dropFirst().contains(where: Self.isRelative) ? "; make this path absolute" : ""
                toSupply.append("\(text): not part of the backup\(hint)")
            }
            switch (name, option.dropFirst().last) {
            case ("--host", let value?): host = value
            case ("--port", let value?): port = value
            default: words.append(text)
            }
        }
        let text = """
            # Written by 'thalweg restore' from the options of the node that took the backup.
            THALWEG_DATA=\(data)
            THALWEG_HOST=\(host)
            THALWEG_PORT=\(port)
            THALWEG_OPTIONS=\(words.joined(separator: " "))

            """
        return (text, toSupply)
    }

    private static func isURL(_ value: String) -> Bool {
        value.drop { $0.isLetter || $0.isNumber }.hasPrefix("://")
    }

    private static func isRelative(_ path: String) -> Bool { !path.hasPrefix("/") && !isURL(path) }

    /// Whether systemd reads it back as the same single word.
    private static func isPlain(_ word: String) -> Bool {
        !word.isEmpty && !word.contains { $0.isWhitespace || "\"'\\".contains($0) }
    }
}
