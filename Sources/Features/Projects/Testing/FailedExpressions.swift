import ProcessEngine
import Synchronization

/// Collects the expressions that fail during a test. Unlike an instance's records, it quotes those of decisions, since
/// the tester has their files.
final class FailedExpressions: Sendable {
    private static let limit = 20

    private let lines = Mutex<[String]>([])

    func add(_ record: FailedExpressionRecord, source: String) {
        let text = record.decisionID == nil ? record.expression : String(source.prefix(300))
        let place = [record.elementID, record.decisionID.map { "decision \($0)" } ?? "", record.place]
        let line =
            "failed expression at \(place.filter { !$0.isEmpty }.joined(separator: ", ")): "
            + (text.isEmpty ? "" : "'\(text)': ") + record.reason
        lines.withLock { if $0.count < Self.limit, !$0.contains(line) { $0.append(line) } }
    }

    /// Those since the last call.
    func take() -> [String] { lines.withLock { exchange(&$0, with: []) } }
}
