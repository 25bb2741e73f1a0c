import BPMNModel
import ClusterAdminFeature
import CommandLineClient
import JSON

/// What this release changes for approvals, and for tenants that share a runner.
enum AccessChanges {
    static let sameItem = DefaultChange(
        "approval-item",
        "In a loop, exclusions and 'completedBy' mean the approval of the same item.",
        remedy: "To exclude the approvers of all items, put the approval after the loop."
    )

    static let ofSteps = [
        StepChange(
            "requester-kept",
            "What a step starts, also by a message or an event, has the requester of the step's run, not the runner.",
            remedy: "Check the tasks there that exclude the requester, and whatever reads 'startedBy'."
        ) { ["start", "message", "emit"].contains(where: $0.has) },
        StepChange(
            "script-confined",
            "Where a runner hides a node's keys or other tenants' files from a script, 'sudo' gives it no rights.",
            remedy: "Run it on a standalone runner that serves only its tenant."
        ) { $0.has("shell") && $0.mentions("sudo") },
        StepChange(
            DefaultChange(
                "tenant-folder",
                "In a runner's folder that names no tenant, a tenant has only the subfolder @TENANT.",
                remedy: "Move its files there, or share the folder with --allow-folder '*=FOLDER'.",
                sparesDefaultTenant: true
            )
        ) { step in step.has("shell") || paths.contains { step[$0].map(mayBeLocal) == true } },
    ]

    private static let paths = [
        "file.path", "file.paths", "file.to", "transform.from.file", "transform.to.file", "transform.rejects",
        "each.rowsOf", "each.filesIn", "http.bodyFile", "http.saveTo", "mail.attachments", "object.path",
        "object.saveTo", "pdf.template", "pdf.saveTo",
    ]

    private static func mayBeLocal(_ path: JSONValue) -> Bool {
        if let items = path.arrayValue { return items.contains { mayBeLocal($0.member("path") ?? $0) } }
        return !["work://", "object://"].contains { path.stringValue?.firstRange(of: $0) != nil }
    }

    static func findings(in model: ProcessModel, source: [UInt8]) -> [UpgradeTopic.Finding] {
        let asksWho = !model.namedTasks.isEmpty || source.firstRange(of: "approvers=".utf8) != nil
        return asksWho && model.elements.contains { $0.loop != nil } ? [(sameItem, "")] : []
    }
}
