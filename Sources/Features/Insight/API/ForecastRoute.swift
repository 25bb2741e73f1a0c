import Basics
import HTTPAPI
import Insight
import JSON
import ProcessEngine
import StateMachine

/// When a running instance is expected to complete.
enum ForecastRoute {
    private static let forecastShape: Shape = [
        "earliest likely latest": .date, "basis": .words(Forecast.Basis.allCases.map(\.rawValue)),
        "sampleSize": .integer, "isOverdue": .boolean,
    ]

    static let route = Route(
        .GET,
        "/thalweg/v1/process-instances/{processInstanceKey}/forecast",
        "Forecast when a running instance completes",
        needs: .oneOf([.readInstance]),
        audit: .processInstance,
        query: ["consistency?": .consistency],
        gives: [
            "processInstanceKey": .key, "state": .text, "time": .date, "completion": forecastShape.orNull,
            "accuracy": ForecastAccuracy.shape.orNull,
        ],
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
        var (completion, accuracy) = (JSONValue.null, JSONValue.null)
        if state == "ACTIVE" {
            let cache = call.backend.shared { ForecastCache() }
            let learned = try await cache.entry(of: instance.values[view.position("processDefinitionKey")], call)
            var reader = HistoryReader(call, table: learned.table)
            let trace = try await reader.trace(ofRunning: instance)
            // The leader's clock may be ahead of this node's.
            now = trace.steps.reduce(max(SystemClock.now.rawValue, trace.span.start)) { max($0, $1.start) }
            if let forecast = learned.forecaster.forecast(trace, at: now) { completion = json(forecast, at: now) }
            accuracy = learned.accuracy?.json ?? .null
        }
        var writer = JSONWriter()
        writer.beginObject()
        writer.keyMember("processInstanceKey", key)
        writer.member("state", state)
        writer.member("time", DateTime.text(now))
        writer.member("completion", completion)
        writer.member("accuracy", accuracy)
        writer.endObject()
        return try .json(writer).answering(call)
    }

    private static func json(_ forecast: Forecast, at now: Int64) -> JSONValue {
        func time(_ remaining: Int64) -> JSONValue { .string(DateTime.text(now + remaining)) }
        return JSONValue(members: [
            "earliest": time(forecast.low), "likely": time(forecast.likely), "latest": time(forecast.high),
            "basis": .string(forecast.basis.rawValue), "sampleSize": .int(Int64(forecast.sampleSize)),
            "isOverdue": .bool(forecast.isOverdue),
        ])
    }
}
