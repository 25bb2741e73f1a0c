import HTTPAPI
import Insight
import ProcessEngine
import ProcessKit
import StateMachine
import Synchronization

/// Caches the forecaster of each definition, since a page polls every few seconds.
final class ForecastCache: Sendable {
    struct Entry: Sendable {
        let definition: ViewValue
        let forecaster: Forecaster
        let table: ElementTable
        let accuracy: ForecastAccuracy?
        let expiry: ContinuousClock.Instant
    }

    private static let entryLimit = 32
    private static let stepLimit = 100_000
    private static let lifetime = Duration.seconds(60)
    /// A shorter history is cheap to read, and each new instance changes its forecast.
    private static let leastKeptSteps = 2_000

    private let queue = AnalysisQueue()
    /// The oldest first.
    private let entries = Mutex<[Entry]>([])

    func entry(of definition: ViewValue, _ call: Call) async throws -> Entry {
        if let entry = kept(definition) { return entry }
        return try await queue.run {
            if let entry = self.kept(definition) { return entry }
            return try await self.learn(definition, call)
        }
    }

    private func kept(_ definition: ViewValue) -> Entry? {
        let now = ContinuousClock.now
        return entries.withLock { entries in
            entries.removeAll { $0.expiry < now }
            return entries.first { $0.definition == definition }
        }
    }

    private func learn(_ definition: ViewValue, _ call: Call) async throws -> Entry {
        var reader = HistoryReader(call)
        let filter = View.processInstance.equals("processDefinitionKey", definition)
        let instances = try await reader.instances([filter], states: ["COMPLETED"], limit: Forecaster.instanceLimit)
        let traces = try await reader.traces(of: instances[...], stepLimit: Self.stepLimit)
        let (forecaster, accuracy) = try await onOwnThread { (Forecaster(traces[...]), ForecastAccuracy(traces)) }
        let entry = Entry(
            definition: definition,
            forecaster: forecaster,
            table: reader.table,
            accuracy: accuracy,
            expiry: ContinuousClock.now + Self.lifetime
        )
        if traces.reduce(0, { $0 + $1.steps.count }) >= Self.leastKeptSteps {
            entries.withLock { $0 = Array($0.suffix(Self.entryLimit - 1)) + [entry] }
        }
        return entry
    }
}
