import Insight

extension ProcessInsight {
    mutating func add(_ report: ProcessReport) {
        (self.completed, self.terminated) = (report.durations?.count ?? 0, report.terminated)
        self.duration = report.durations?.summary
        self.intervalLength = report.timeline.width
        self.intervals = report.timeline.intervals.map {
            InsightInterval(
                start: $0.start,
                completed: $0.durations?.count ?? 0,
                terminated: $0.terminated,
                duration: $0.durations?.summary
            )
        }
        (self.analyzed, self.pathCount) = (report.analyzed, report.pathCount)
        self.bottleneck = report.bottleneck?.element.id
        self.elements = report.waiting.map {
            InsightElement(id: $0.element.id, name: $0.element.name ?? $0.element.id, waiting: $0.times.summary)
        }
        self.paths = report.paths.map { path in
            InsightPath(
                ids: path.elements.map(\.id),
                names: path.elements.map { $0.name ?? $0.id },
                repeatedIDs: path.repeatedIDs,
                duration: path.durations.summary
            )
        }
        self.accuracy = report.accuracy?.summary
    }
}

extension Distribution {
    fileprivate var summary: DurationSummary {
        DurationSummary(count: count, total: total, mean: mean, p50: p50, p90: p90, p99: p99, max: max)
    }
}

extension ForecastAccuracy {
    var summary: AccuracySummary {
        AccuracySummary(
            learnedFrom: learnedFrom,
            heldBack: heldBack,
            forecasts: forecasts,
            withinRange: withinRange,
            error: error,
            plainAverageError: averageError
        )
    }
}
