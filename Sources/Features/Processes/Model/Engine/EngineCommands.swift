/// The engine's kinds of commands. To add one, declare it in its family's file and add it to the list there.
package enum EngineCommands {
    package static let all: [any CommandKind.Type] =
        deployments + instances + jobs + messages + signals + conditions + incidents + userTasks + adHoc + changes
        + regions + conditionalVariables
        + expressions + batches + instanceDeletions + rehearsals + layouts + settings + slots + decisions
}
