package import StateMachine

/// Metrics that count the engine's events. To add one, add its number and its row below.
extension EventCounter {
    package static let instancesCreated = EventCounter(0)
    package static let instancesCompleted = EventCounter(1)
    package static let instancesTerminated = EventCounter(2)
    package static let jobsCreated = EventCounter(3)
    package static let jobsActivated = EventCounter(4)
    package static let jobsCompleted = EventCounter(5)
    package static let incidentsCreated = EventCounter(6)
    package static let incidentsResolved = EventCounter(7)
    package static let timersTriggered = EventCounter(8)
    package static let messagesPublished = EventCounter(9)
    package static let signalsBroadcast = EventCounter(10)
}

enum EngineCounters {
    static let all: [EventMetric] = [
        EventMetric(.instancesCreated, "thalweg_instances_created_total", "Created process instances."),
        EventMetric(.instancesCompleted, "thalweg_instances_completed_total", "Completed process instances."),
        EventMetric(.instancesTerminated, "thalweg_instances_terminated_total", "Terminated process instances."),
        EventMetric(.jobsCreated, "thalweg_jobs_created_total", "Created jobs."),
        EventMetric(.jobsActivated, "thalweg_jobs_activated_total", "Activated jobs."),
        EventMetric(.jobsCompleted, "thalweg_jobs_completed_total", "Completed jobs."),
        EventMetric(.incidentsCreated, "thalweg_incidents_created_total", "Created incidents."),
        EventMetric(.incidentsResolved, "thalweg_incidents_resolved_total", "Resolved incidents."),
        EventMetric(.timersTriggered, "thalweg_timers_triggered_total", "Triggered timers."),
        EventMetric(.messagesPublished, "thalweg_messages_published_total", "Published messages."),
        EventMetric(.signalsBroadcast, "thalweg_signals_broadcast_total", "Broadcast signals."),
    ]
}
