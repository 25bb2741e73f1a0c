/// When a running instance is expected to complete.
package struct Forecast: Sendable {
    /// What the instances that a forecast is based on have in common with the running one.
    package enum Basis: String, CaseIterable, Sendable {
        /// They waited at exactly the same elements.
        case point = "POINT"
        /// They waited at the slowest of its elements.
        case element = "ELEMENT"
        /// Only the process.
        case process = "PROCESS"
    }

    /// The remaining time: percentiles 10, 50 and 90.
    package var low: Int64
    package var likely: Int64
    package var high: Int64
    package var basis: Basis
    package var sampleSize: Int
    /// Too few have waited as long. The times are then those that remain once the instance moves on.
    package var isOverdue: Bool
}

/// Forecasts from the instances that were at the same point, and stayed there at least as long.
package struct Forecaster: Sendable {
    /// How many of the newest completed instances it learns from.
    package static let instanceLimit = 2_000
    /// A point with fewer stays says too little.
    package static let leastStays = 10
    private static let leastLongerStays = 5
    private static let stayLimit = 1_000
    private static let pointLimit = 5_000
    /// The most elements of a point. Beyond that, hardly two instances are at the same one.
    private static let widthLimit = 16

    private enum Place: Hashable {
        case point([Int])
        case element(Int)
        case process
    }

    private struct Stay {
        var length: Int64
        /// From its beginning to the end of the instance.
        var remaining: Int64
    }

    /// Sorted by remaining time.
    private var stays: [Place: [Stay]] = [:]

    /// - Parameter traces: of completed instances, the newest first.
    package init(_ traces: ArraySlice<InstanceTrace>) {
        var stays: [Place: [Stay]] = [:]
        var places: [Place] = []
        for trace in traces.prefix(Self.instanceLimit) {
            func add(_ place: Place, from start: Int64, to end: Int64) {
                let count = stays[place]?.count ?? 0
                guard end > start, count < Self.stayLimit else { return }
                if count == 0 {
                    if case .point = place, places.count >= Self.pointLimit { return }
                    places.append(place)
                }
                stays[place, default: []].append(Stay(length: end - start, remaining: trace.span.end - start))
            }
            add(.process, from: trace.span.start, to: trace.span.end)
            for step in trace.steps where !step.isContainer {
                add(.element(step.element), from: step.start, to: step.end)
            }
            let points = Self.points(of: trace.steps, until: trace.span.end)
            for (point, next) in zip(points, points.dropFirst()) where !point.elements.isEmpty {
                add(.point(point.elements), from: point.since, to: next.since)
            }
        }
        for place in places { self.stays[place] = stays[place]?.sorted { $0.remaining < $1.remaining } }
    }

    /// Uses only what had happened by `now`. Nil if too few instances have completed.
    package func forecast(_ trace: InstanceTrace, at now: Int64) -> Forecast? {
        if let point = Self.points(of: trace.steps, until: now).last,
            let forecast = estimate(.point(point.elements), .point, waited: now - point.since)
        {
            return forecast
        }
        var seen: Set<Int> = []
        let active = trace.steps.filter { !$0.isContainer && $0.start <= now && now < $0.end }
        let byElement = active.filter { seen.insert($0.element).inserted }
            .compactMap { estimate(.element($0.element), .element, waited: now - $0.start) }
        return byElement.max { $0.likely < $1.likely } ?? estimate(.process, .process, waited: now - trace.span.start)
    }

    private func estimate(_ place: Place, _ basis: Forecast.Basis, waited: Int64) -> Forecast? {
        guard let all = stays[place], all.count >= Self.leastStays else { return nil }
        var times: [Int64] = []
        for stay in all where stay.length > waited { times.append(stay.remaining - waited) }
        let isOverdue = times.count < Self.leastLongerStays
        if isOverdue { times = all.map { $0.remaining - $0.length }.sorted() }
        return Forecast(
            low: times.percentile(10),
            likely: times.percentile(50),
            high: times.percentile(90),
            basis: basis,
            sampleSize: times.count,
            isOverdue: isOverdue
        )
    }

    /// Each change of the set of elements at which an instance waits. A set that is too large is given as empty.
    private static func points(of steps: [InstanceTrace.Step], until: Int64) -> [(since: Int64, elements: [Int])] {
        var changes: [(time: Int64, element: Int, tokens: Int)] = []
        for step in steps where !step.isContainer && step.end > step.start && step.start <= until {
            changes.append((step.start, step.element, 1))
            if step.end <= until { changes.append((step.end, step.element, -1)) }
        }
        changes.sort { $0.time < $1.time }
        var tokens: [Int: Int] = [:]
        var points: [(since: Int64, elements: [Int])] = []
        for (place, change) in changes.enumerated() {
            let count = tokens[change.element, default: 0] + change.tokens
            tokens[change.element] = count == 0 ? nil : count
            if place + 1 < changes.count, changes[place + 1].time == change.time { continue }
            let elements = tokens.count <= widthLimit ? tokens.keys.sorted() : []
            if points.last?.elements != elements { points.append((change.time, elements)) }
        }
        return points
    }
}
