/// Passes messages of at least a given level to a handler. Texts are built only for messages that are logged.
package struct Logger: Sendable {
    /// In rising order of severity.
    package enum Level: String, CaseIterable, Comparable, Sendable {
        case trace, debug, info, notice, warning, error, critical

        private var rank: Int {
            switch self {
            case .trace: 0
            case .debug: 1
            case .info: 2
            case .notice: 3
            case .warning: 4
            case .error: 5
            case .critical: 6
            }
        }

        package static func < (left: Level, right: Level) -> Bool { left.rank < right.rank }
    }

    /// The named values of a message.
    package typealias Metadata = [String: String]

    package struct Entry: Sendable {
        package let level: Level
        package let message: String
        package let metadata: Metadata
    }

    /// Logs nothing.
    package static let silent = Logger(level: .critical) { _ in }

    /// The lowest level that is logged.
    package var logLevel: Level
    private let handler: @Sendable (Entry) -> Void

    /// - Parameter handler: runs on the thread that logs.
    package init(level: Level = .info, handler: @escaping @Sendable (Entry) -> Void) {
        self.logLevel = level
        self.handler = handler
    }

    package func log(level: Level, _ message: @autoclosure () -> String, metadata: @autoclosure () -> Metadata = [:]) {
        guard level >= logLevel else { return }
        handler(Entry(level: level, message: message(), metadata: metadata()))
    }

    package func trace(_ message: @autoclosure () -> String, metadata: @autoclosure () -> Metadata = [:]) {
        log(level: .trace, message(), metadata: metadata())
    }

    package func debug(_ message: @autoclosure () -> String, metadata: @autoclosure () -> Metadata = [:]) {
        log(level: .debug, message(), metadata: metadata())
    }

    package func info(_ message: @autoclosure () -> String, metadata: @autoclosure () -> Metadata = [:]) {
        log(level: .info, message(), metadata: metadata())
    }

    package func notice(_ message: @autoclosure () -> String, metadata: @autoclosure () -> Metadata = [:]) {
        log(level: .notice, message(), metadata: metadata())
    }

    package func warning(_ message: @autoclosure () -> String, metadata: @autoclosure () -> Metadata = [:]) {
        log(level: .warning, message(), metadata: metadata())
    }

    package func error(_ message: @autoclosure () -> String, metadata: @autoclosure () -> Metadata = [:]) {
        log(level: .error, message(), metadata: metadata())
    }

    package func critical(_ message: @autoclosure () -> String, metadata: @autoclosure () -> Metadata = [:]) {
        log(level: .critical, message(), metadata: metadata())
    }
}
