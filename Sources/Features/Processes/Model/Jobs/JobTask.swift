import BPMNModel

/// Service and send tasks: a job worker does them.
struct JobTaskBehavior: ElementBehavior {
    func activate(_ active: ActiveElement, chain: [Key], in execution: Execution) throws {
        if active.element.isServiceNode { return try execution.serviceNodes.activateService(active, chain: chain) }
        guard let job = active.element.job else {
            throw ExecutionFault("'\(active.element.id)' has no job definition")
        }
        try execution.jobs.activateJob(active, definition: job, chain: chain)
    }
}
