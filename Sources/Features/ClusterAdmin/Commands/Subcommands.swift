package import ArgumentParser
package import CommandLineClient

package var clusterAdminCommands: Subcommands {
    [
        .cluster: [StatusCommand.self, QuarantineCommand.self],
        .security: [CertificatesCommand.self],
    ]
}

/// The subcommands of `cluster` that talk to a running cluster.
package var clusterSubcommands: [any ParsableCommand.Type] {
    [
        ClusterStatusCommand.self, ClusterMembersCommand.self, ClusterIDCommand.self, ClusterAddCommand.self,
        ClusterPromoteCommand.self, ClusterRemoveCommand.self, ClusterTransferLeaderCommand.self,
        ClusterGroupsCommand.self, ClusterPlanCommand.self, ClusterPauseMovesCommand.self,
        ClusterResumeMovesCommand.self, ClusterCompareCommand.self, ClusterChooseStateCommand.self,
    ]
}
