extension GroupHost {
    /// Brings the state up to the log and takes the lead, as the only voter may at once. Nothing is executed yet: what
    /// is due, or would go on for ever, must not keep the node from being there for its callers.
    ///
    /// - Parameter run: steps until there is nothing more to do.
    package func begin(_ run: () throws -> Void) rethrows {
        replica.isExecutionHeld = true
        try run()
        replica.campaignAlone()
        try run()
        replica.isExecutionHeld = false
    }
}
