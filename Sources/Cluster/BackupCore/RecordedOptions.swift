import Records

/// The options that `serve` ran with when a backup was taken, without secrets.
package struct RecordedOptions: Sendable {
    /// In a backup, and in the data folder.
    package static let fileName = "options"

    /// Stands among the arguments for a cluster's setting that names a bucket. The setting comes back with the data, so
    /// only the variables are recorded.
    package static let bucketSetting = "--bucket-setting"

    /// The variables of S3 stores. No other is recorded, or taken from a backup.
    private static let storeVariables = ["AWS_", "THALWEG_BACKUP_", "THALWEG_LAKE_", "THALWEG_OBJECTS_"].flatMap {
        use in
        (["ENDPOINT_URL", "ENDPOINT_URL_S3", "REGION", "DEFAULT_REGION", "CA_BUNDLE"] + credentials).map { use + $0 }
    }
    private static let credentials = ["ACCESS_KEY_ID", "SECRET_ACCESS_KEY", "SESSION_TOKEN"]

    /// Each is a name, followed by its values.
    private(set) var options: [[String]] = []
    /// Names of the options that were left out because a value may hold a secret.
    private(set) var withheld: [String] = []
    /// The variables that were set for S3 stores. A secret has no value.
    private(set) var variables: [(name: String, value: String?)] = []

    /// - Parameters:
    ///   - arguments: those after `serve`.
    ///   - folder: the working directory, for relative paths.
    package init(arguments: [String], folder: String, roles: OptionRoles, environment: [String: String] = [:]) {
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
        for option in given where !roles.unrecorded.names(option[0]) && option[0] != Self.bucketSetting {
            let (name, values) = (option[0], option.dropFirst())
            if values.contains(where: Self.mayHoldSecret) {
                withheld.append(name)
            } else {
                let isPath = roles.paths.names(name)
                options.append([name] + values.map { isPath && Self.isRelative($0) ? "\(folder)/\($0)" : $0 })
            }
        }
        for name in Self.storeVariables where usesBucket || arguments.contains(Self.bucketSetting) {
            guard let value = environment[name], !value.isEmpty else { continue }
            let isSecret = Self.credentials.contains { name.hasSuffix($0) } || Self.mayHoldSecret(value)
            let isRelative = name.hasSuffix("CA_BUNDLE") && Self.isRelative(value)
            variables.append((name, isSecret ? nil : isRelative ? "\(folder)/\(value)" : value))
        }
    }

    /// - Throws: `DecodingFailure`.
    package init(decoding bytes: [UInt8]) throws {
        (options, withheld, variables) = try BackupEnvelope.decode(bytes) { reader in
            let options = try reader.list { try $0.list { try $0.string() } }
            let withheld = try reader.list { try $0.string() }
            var variables: [(name: String, value: String?)] = []
            while !reader.isAtEnd {
                let (name, value) = (try reader.string(), try reader.string())
                if Self.storeVariables.contains(name) { variables.append((name, value.isEmpty ? nil : value)) }
            }
            return (options.filter { !$0.isEmpty }, withheld, variables)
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
            for (name, value) in variables {
                writer.write(name)
                writer.write(value ?? "")
            }
        }
    }

    /// By the option's name without dashes. A flag has `true` or `false`, and a withheld option has no words.
    package var words: [String: [String]] {
        var words: [String: [String]] = [:]
        for option in options {
            let isNegated = option[0].hasPrefix("--no-")
            let name = String(option[0].dropFirst(isNegated ? 5 : 2))
            words[name, default: []] += option.count > 1 ? Array(option.dropFirst()) : [String(!isNegated)]
        }
        for name in withheld { words[String(name.dropFirst(2))] = [] }
        return words
    }

    /// - Parameter isUnwanted: gets an option's name, without dashes.
    package mutating func remove(where isUnwanted: (String) -> Bool) {
        options.removeAll { isUnwanted(String($0[0].dropFirst(2))) }
        withheld.removeAll { isUnwanted(String($0.dropFirst(2))) }
    }

    /// Whether an option names an S3 bucket.
    var usesBucket: Bool { options.joined().contains { $0.hasPrefix("s3://") } }

    static func isURL(_ value: String) -> Bool { value.drop { $0.isLetter || $0.isNumber }.hasPrefix("://") }

    static func isRelative(_ path: String) -> Bool { !path.hasPrefix("/") && !isURL(path) }

    /// A URL can carry credentials before its host or in its query.
    private static func mayHoldSecret(_ value: String) -> Bool {
        isURL(value) && (value.contains("@") || value.contains("?"))
    }
}
