import Basics
import ClusterCertificates
import CommandLineClient

/// A file of variables for a systemd unit. Comments and other variables survive a change.
struct EnvironmentFile: Equatable {
    private var lines: [String]

    init(_ path: String) throws {
        let text = String(decoding: try FileContents.read(path, limit: 1 << 20), as: UTF8.self)
        lines = text.replacing("\\\n", with: "").split(separator: "\n", omittingEmptySubsequences: false).map(
            String.init
        )
        if lines.last == "" { lines.removeLast() }
    }

    /// Nil for an empty value too.
    subscript(name: String) -> String? {
        get {
            guard let line = lines.last(where: { Self.assigns($0, name) }) else { return nil }
            var value = line.drop { $0 != "=" }.dropFirst().trimmed
            if value.count > 1, value.first == value.last, value.first == "\"" || value.first == "'" {
                value = value.dropFirst().dropLast()
            }
            return value.isEmpty ? nil : String(value)
        }
        set {
            let place = lines.firstIndex { Self.assigns($0, name) } ?? lines.endIndex
            lines.removeAll { Self.assigns($0, name) }
            if let newValue { lines.insert("\(name)=\(newValue)", at: place) }
        }
    }

    private static func assigns(_ line: String, _ name: String) -> Bool {
        line.drop(while: \.isWhitespace).hasPrefix("\(name)=")
    }

    /// Only root can read it afterwards, since it may hold credentials. systemd reads it as root.
    func save(as path: String) throws {
        try CertificateFolder.write(lines.map { $0 + "\n" }.joined(), to: path, isSecret: true)
    }
}
