import Basics
import HTTPAPI
import Insight
import JSON

extension ProcessReport {
    func writeMembers(to writer: inout JSONWriter) {
        writer.member("completed", durations?.count ?? 0)
        writer.member("terminated", terminated)
        writer.member("duration", durations?.json ?? .null)
        writer.member("intervalLength", timeline.width)
        writer.member("intervals", .array(timeline.intervals.map(\.json)))
        writer.member("analyzed", analyzed)
        writer.optionalMember("bottleneck", bottleneck?.element.id)
        writer.member("elements", .array(waiting.map(\.json)))
        writer.member("pathCount", pathCount)
        writer.member("paths", .array(paths.map(\.json)))
        writer.member("forecastAccuracy", accuracy?.json ?? .null)
    }
}

extension Distribution {
    static let shape = Shape.named("Durations", ["count total mean p50 p90 p99 max": .integer])

    var json: JSONValue {
        JSONValue(members: [
            "count": .int(Int64(count)), "total": .int(total), "mean": .int(mean), "p50": .int(p50), "p90": .int(p90),
            "p99": .int(p99), "max": .int(max),
        ])
    }
}

extension Timeline.Interval {
    fileprivate var json: JSONValue {
        let completed = Int64(durations?.count ?? 0)
        return JSONValue(members: [
            "start": .string(DateTime.text(start)), "completed": .int(completed),
            "terminated": .int(Int64(terminated)), "duration": durations?.json ?? .null,
        ])
    }
}

extension ProcessReport.Waiting {
    fileprivate var json: JSONValue {
        JSONValue(members: [
            "elementId": .string(element.id), "elementName": .string(element.name ?? element.id),
            "waiting": times.json,
        ])
    }
}

extension ProcessReport.Path {
    fileprivate var json: JSONValue {
        let ids: [JSONValue] = elements.map { .string($0.id) }
        let names: [JSONValue] = elements.map { .string($0.name ?? $0.id) }
        let repeated: [JSONValue] = repeatedIDs.map { .string($0) }
        return JSONValue(members: [
            "elementIds": .array(ids), "elementNames": .array(names), "repeatedElementIds": .array(repeated),
            "duration": durations.json,
        ])
    }
}

extension ForecastAccuracy {
    static let shape = Shape.named(
        "ForecastAccuracy",
        ["learnedFrom heldBack forecasts withinRange error plainAverageError": .integer]
    )

    var json: JSONValue {
        JSONValue(members: [
            "learnedFrom": .int(Int64(learnedFrom)), "heldBack": .int(Int64(heldBack)),
            "forecasts": .int(Int64(forecasts)), "withinRange": .int(Int64(withinRange)), "error": .int(error),
            "plainAverageError": .int(averageError),
        ])
    }
}
