extension GroupHost {
    /// Replays the log and, if this is the only voter, becomes leader. Executes nothing yet: a backlog or an endless
    /// loop must not keep the node from starting to serve.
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
