import Synchronization
import System
import Testing

@Suite struct LoggerTests {
    @Test func `messages below the level are neither logged nor built`() {
        let lines = Mutex<[String]>([])
        let logger = Logger(level: .notice) { entry in
            lines.withLock { $0.append("\(entry.level) \(entry.message) \(entry.metadata)") }
        }
        func unwanted() -> String {
            Issue.record("a text was built")
            return ""
        }

        logger.info(unwanted(), metadata: ["key": unwanted()])
        logger.notice("one", metadata: ["key": "value"])
        logger.critical("two")

        #expect(lines.withLock { $0 } == [#"notice one ["key": "value"]"#, "critical two [:]"])
    }

    @Test func `levels rise from trace to critical`() {
        let names = Logger.Level.allCases.reversed().sorted().map(\.rawValue)

        #expect(names == ["trace", "debug", "info", "notice", "warning", "error", "critical"])
    }
}
