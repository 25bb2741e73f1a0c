import Basics
import CommandParsing
import Foundation
import Glibc
import Node
import System

/// Writes one line per message to standard error: time, level, text, then the metadata as `key=value`.
struct LineLogHandler {
    /// How a line is written.
    enum Format: String, CaseIterable, ExpressibleByArgument {
        case text
        /// One object with `time`, `level`, `logger`, `message`, and the metadata as texts under `fields`.
        case json
    }

    private struct Entry: Encodable {
        var time, level, logger, message: String
        var fields: [String: String]
    }

    /// For administrators who have no shell on this machine.
    static let recent = RecentLog()

    var format = Format.text

    func log(_ logged: Logger.Entry) {
        let entry = Entry(
            time: LineLogHandler.timestamp(),
            level: logged.level.rawValue,
            logger: "thalweg",
            message: logged.message,
            fields: logged.metadata
        )
        // One line is one message: whatever is logged cannot pretend to be another.
        var bytes = Array(line(of: entry).utf8.map { $0 < 32 ? 32 : $0 })
        Self.recent.add(bytes, level: entry.level)
        bytes.append(UInt8(ascii: "\n"))
        _ = write(STDERR_FILENO, bytes, bytes.count)
    }

    private func line(of entry: Entry) -> String {
        switch format {
        case .text:
            let fields = entry.fields.sorted { $0.key < $1.key }.map { " \($0.key)=\($0.value)" }
            return "\(entry.time) \(entry.level) \(entry.logger): \(entry.message)" + fields.joined()
        case .json:
            let encoder = JSONEncoder()
            encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
            return String(decoding: (try? encoder.encode(entry)) ?? Data(), as: UTF8.self)
        }
    }

    private static func timestamp() -> String { DateTime.text(Int64(Date().timeIntervalSince1970 * 1_000)) }
}
