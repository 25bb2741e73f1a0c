import BPMNModel
import BPMNParsing
import ProcessEngine
import ProcessesFeature

extension Plan {
    /// About the processes, decisions and forms that the project's models name, and that neither it nor the tenant has.
    var warningsOfLinks: [String] {
        var lines: [String] = []
        for (resource, ids) in zip(contents.resources, contents.identities) where ids.first?.kind == ItemID.process {
            let processes = (try? BPMNParser.parse(resource.stored.content, resourceName: resource.path))?.processes
            for element in (processes ?? []).flatMap(\.elements) {
                let form = element.form.flatMap { $0.embeddedSchema == nil ? $0.link.id : nil }
                let links: [(String, ModelExpression?)] = [
                    (ItemID.process, element.calledElement?.processID ?? ExpressionReview.startedProcess(of: element)),
                    (ItemID.decision, element.calledDecision?.link.id), (Needs.form, form),
                ]
                for case (let kind, .literal(let name)?) in links {
                    let id = ItemID(kind, name)
                    guard !contents.ids.contains(id), inventory.item(id) == nil else { continue }
                    lines.append(
                        "'\(element.id)' in \(resource.path) needs the \(id), which is neither in the project nor "
                            + "deployed. Correct the id, or deploy it first"
                    )
                }
            }
        }
        return lines
    }
}
