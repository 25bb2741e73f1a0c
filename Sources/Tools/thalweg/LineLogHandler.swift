import Glibc
import HTTPAPI
import Logging

/// Writes one line per message to standard error: time, level, text, then the metadata as `key=value`.
///
/// The stock handler formats its metadata whenever some is set, which the HTTP server does for each request; this one
/// formats only what is really logged.
struct LineLogHandler: LogHandler {
    /// For administrators who have no shell on this machine.
    static let recent = RecentLog()

    let label: String
    var logLevel: Logger.Level = .info
    var metadata: Logger.Metadata = [:]
    var metadataProvider: Logger.MetadataProvider?

    init(label: String) { self.label = label }

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        let all = (metadataProvider?.get() ?? [:])
            .merging(metadata) { $1 }
            .merging(event.metadata ?? [:]) { $1 }
        var line = "\(LineLogHandler.timestamp()) \(event.level) \(label): \(event.message)"
        for (key, value) in all.sorted(by: { $0.key < $1.key }) { line += " \(key)=\(value)" }
        // One line is one message: whatever is logged cannot pretend to be another.
        var bytes = Array(line.utf8.map { $0 < 32 ? 32 : $0 })
        Self.recent.add(bytes)
        bytes.append(UInt8(ascii: "\n"))
        _ = write(STDERR_FILENO, bytes, bytes.count)
    }

    private static func timestamp() -> String {
        var now = timespec()
        clock_gettime(CLOCK_REALTIME, &now)
        var parts = tm()
        gmtime_r(&now.tv_sec, &parts)
        var buffer = [CChar](repeating: 0, count: 32)
        strftime(&buffer, buffer.count, "%Y-%m-%dT%H:%M:%S", &parts)
        let milliseconds = String(1_000 + now.tv_nsec / 1_000_000).dropFirst()
        return buffer.withUnsafeBufferPointer { text in
            text.baseAddress.map { String(cString: $0) } ?? ""
        } + "." + milliseconds + "Z"
    }
}
