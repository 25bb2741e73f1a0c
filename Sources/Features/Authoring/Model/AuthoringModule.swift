package import StateMachine

extension Module {
    /// What the editors need in the cluster: drafts, and deployments that replace only what their user has seen.
    package static let authoring = Module(
        "authoring",
        eventNumbers: 6_300...6_309,
        records: [EditorDraftRecord.self],
        views: [.editorDraft, .editorDraftText],
        events: [EditorDraftSaved.self, EditorDraftRemoved.self],
        commands: [SaveEditorDraft.self, DeployBasedOn.self]
    )
}
