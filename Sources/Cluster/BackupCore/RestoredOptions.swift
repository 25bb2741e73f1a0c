/// How to start a restored node: the recorded options, adapted to its folder, address and certificates.
///
/// Whoever can write to an unencrypted backup chooses these options. So the shell command quotes every word, and takes
/// only the environment variables of S3.
package struct RestoredOptions: Sendable {
    /// The first node of a restored cluster.
    package struct Founder: Sendable {
        let host: String
        let certificates: String

        package init(host: String, certificates: String) {
            self.host = host
            self.certificates = certificates
        }
    }

    private static let loopback: Set = ["127.0.0.1", "::1", "localhost"]
    private static let wildcards: Set = ["0.0.0.0", "::"]

    private let recorded: RecordedOptions
    private let data: String
    private let founder: Founder?
    private let roles: OptionRoles
    /// Each is a name, followed by its values.
    private var options: [[String]] = []
    /// Whether this machine has `backupFolder`, so that nobody needs to supply it.
    package var hasBackupFolder = false

    /// - Parameter founder: nil for a single server.
    package init(_ recorded: RecordedOptions, data: String, founder: Founder?, roles: OptionRoles) {
        self.recorded = recorded
        self.data = data
        self.founder = founder
        self.roles = roles
        options = recorded.options.filter { founder != nil || !roles.restoredInClusterOnly.names($0[0]) }
        options.removeAll { roles.notRestored.names($0[0]) }
        guard let founder else { return }
        if !Self.loopback.union(Self.wildcards).contains(host) { replace("--host", with: founder.host) }
        // A node's own certificate is from the old cluster's authority.
        if value("--tls-cert")?.hasSuffix("/node.pem") == true, value("--tls-key")?.hasSuffix("/node.key") == true {
            replace("--tls-cert", with: "\(founder.certificates)/node.pem")
            replace("--tls-key", with: "\(founder.certificates)/node.key")
        }
    }

    package var backupFolder: String? { value("--backup-dir") }

    /// Gives a copy other ports than its original's, so that both can run on one machine.
    package mutating func leavePorts(isFree: (Int) -> Bool) {
        if value("--port") == nil { options.append(["--port", port]) }
        let ports = roles.ports.map { "--\($0)" }.compactMap { name in
            value(name).flatMap { UInt16($0) }.map { (name: name, number: Int($0)) }
        }
        var taken = Set(ports.map(\.number))
        for (name, number) in ports where number != 0 {
            let others = [max(number, 1_024)..<65_536, 1_024..<65_536].joined()
            guard let other = others.first(where: { !taken.contains($0) && isFree($0) }) else { continue }
            taken.insert(other)
            replace(name, with: "\(other)")
        }
    }

    /// Where other machines reach the node's API; nil if they cannot.
    package var url: String? {
        guard let name = founder?.host, !Self.loopback.contains(host) || Self.loopback.contains(name) else {
            return nil
        }
        return "\(value("--tls-cert") == nil ? "http" : "https")://\(name.contains(":") ? "[\(name)]" : name):\(port)"
    }

    /// The shell command that starts the node, in parts that may be put on separate lines. It fails until a variable
    /// supplies each option that was not recorded.
    package var command: [String] {
        let variables = recorded.variables.compactMap { name, value in value.map { "\(name)=\(Self.quoted($0))" } }
        let known = options.map { option in
            // Such a value would pass for an option.
            let isJoined = option.count == 2 && option[1].hasPrefix("-")
            return option.map(Self.quoted).joined(separator: isJoined ? "=" : " ")
        }
        let withheld = recorded.withheld.map { "\(Self.quoted($0)) \"${\(Self.variable(for: $0)):?}\"" }
        return variables + ["thalweg serve --data \(Self.quoted(data))"] + known + withheld
    }

    /// The content of `thalweg.env`.
    package var environmentFile: String {
        let others = options.filter { !["--host", "--port"].contains($0[0]) && $0.allSatisfy(Self.isPlain) }
        let variables = recorded.variables.map { name, value in
            value.flatMap { Self.isPlain($0) ? "\(name)=\($0)\n" : nil } ?? "#\(name)=\n"
        }
        return """
            # Written by 'thalweg restore' from the options of the node that took the backup.
            THALWEG_DATA=\(data)
            THALWEG_HOST=\(host)
            THALWEG_PORT=\(port)
            THALWEG_OPTIONS=\(others.joined().joined(separator: " "))
            \(variables.joined())
            """
    }

    /// What the operator has to provide.
    package var toSupply: [String] {
        var items = recorded.withheld.map {
            "\($0): not recorded, because its URL may hold a secret; set \(Self.variable(for: $0))"
        }
        for option in options {
            let (text, values) = (option.joined(separator: " "), option.dropFirst())
            let isNew = founder.map { founder in values.contains { $0.hasPrefix(founder.certificates + "/") } } ?? false
            let isPresent = isNew || hasBackupFolder && option[0] == "--backup-dir"
            if roles.paths.names(option[0]), !values.allSatisfy(RecordedOptions.isURL), !isPresent {
                // Release 0.2.0 recorded some paths as they were given.
                let hint = values.contains(where: RecordedOptions.isRelative) ? "; make this path absolute" : ""
                items.append("\(text): not part of the backup\(hint)")
            }
            if !option.allSatisfy(Self.isPlain) {
                items.append("\(text): not in thalweg.env, because it needs quoting")
            }
        }
        items += recorded.variables.filter { $0.value == nil }.map {
            "\($0.name): a secret; export it before the start"
        }
        if recorded.usesBucket, recorded.variables.isEmpty {
            items.append("the S3 endpoint, region and credentials: this backup does not record its variables")
        }
        return items
    }

    /// One word of a shell command.
    package static func quoted(_ word: String) -> String {
        let isSafe = word.unicodeScalars.allSatisfy { isAlphanumeric($0) || "-_./:,=@%+".unicodeScalars.contains($0) }
        guard !isSafe || word.isEmpty else { return word }
        return "'" + word.unicodeScalars.map { $0 == "'" ? "'\\''" : String($0) }.joined() + "'"
    }

    private var host: String { value("--host") ?? "127.0.0.1" }
    private var port: String { value("--port") ?? "8080" }

    private func value(_ name: String) -> String? { options.last { $0[0] == name }?.dropFirst().last }

    private mutating func replace(_ name: String, with value: String) {
        options = options.map { $0[0] == name ? [name, value] : $0 }
    }

    private static func variable(for option: String) -> String {
        option.unicodeScalars.split { !isAlphanumeric($0) }.map { String($0).uppercased() }.joined(separator: "_")
    }

    private static func isAlphanumeric(_ scalar: Unicode.Scalar) -> Bool {
        scalar.isASCII && (Character(scalar).isLetter || Character(scalar).isNumber)
    }

    /// Whether systemd reads it back as the same single word.
    private static func isPlain(_ word: String) -> Bool {
        !word.isEmpty && !word.contains { $0.isWhitespace || "\"'\\".contains($0) }
    }
}
