import Basics
import HTTPAPI
import Insight
import ProcessEngine
import StateMachine

/// When a running instance is expected to complete.
enum ForecastRoute {
    static let route = Route(
        .GET,
        "/thalweg/v1/process-instances/{processInstanceKey}/forecast",
        "Forecast when a running instance completes",
        needs: .oneOf([.readInstance]),
        audit: .processInstance,
        query: ["consistency?": .consistency],
        gives: InstanceForecast.shape,
        note: "See [insight](lake.md#api)",
        handler: answer
    ).withStrictQuery

    @Sendable
    private static func answer(_ call: Call) async throws -> Response {
        let (key, view) = (try call.key("processInstanceKey"), View.processInstance)
        // Whoever may read this instance may read all instances of its definition.
        let instance = try await call.existingRow(view, key)
        let state = instance.values[view.position("state")].string ?? ""
        var now = SystemClock.now.rawValue
        var answer = InstanceForecast(instanceKey: String(key.rawValue), state: state)
        if state == "ACTIVE" {
            let cache = call.backend.shared { ForecastCache() }
            let learned = try await cache.entry(of: instance.values[view.position("processDefinitionKey")], call)
            var reader = HistoryReader(call, table: learned.table)
            let trace = try await reader.trace(ofRunning: instance)
            // The leader's clock may be ahead of this node's.
            now = trace.steps.reduce(max(SystemClock.now.rawValue, trace.span.start)) { max($0, $1.start) }
            answer.completion = learned.forecaster.forecast(trace, at: now).map { completion($0, at: now) }
            answer.accuracy = learned.accuracy?.summary
        }
        answer.time = now
        return try .message(answer).answering(call)
    }

    private static func completion(_ forecast: Forecast, at now: Int64) -> ExpectedCompletion {
        ExpectedCompletion(
            earliest: DateTime.text(now + forecast.low),
            likely: DateTime.text(now + forecast.likely),
            latest: DateTime.text(now + forecast.high),
            basis: forecast.basis.rawValue,
            sampleSize: forecast.sampleSize,
            isOverdue: forecast.isOverdue
        )
    }
}
