package import CommandLineClient
package import CommandParsing
import DMN
import JSON
import JSONSchema
import ResourceFiles

package struct DeployCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "deploy",
        abstract: "Deploy process models, bundles, decisions, forms, data types and other files.",
        discussion: """
            All files become one deployment: either every file is accepted or none is. A model that is unchanged since \
            its last deployment keeps its version.

            Examples:
              thalweg deploy order.bpmn
              thalweg deploy order.bpmn discount.dmn approval.form letter.txt

            With --json the server's response is printed as one JSON document.
            """
    )

    @Argument(
        help: ArgumentHelp(
            "Models (.bpmn), bundles (.bundle.yaml), decisions (.dmn), forms (.form), data types (.schema.json) "
                + "and linked resources.",
            valueName: "file"
        ),
        completion: .file()
    )
    var files: [String]

    @OptionGroup var common: CommonOptions

    package init() {}

    package func run() async throws {
        try await self.common.perform { session in
            let form = try Self.form(of: self.files, tenantID: session.connection.tenant) {
                path throws(ClientFailure) in
                try FileContents.resource(at: path)
            }
            let answer = try await session.withProgress({ "deploying" }) {
                try await session.connection.send(.deploy(form))
            }
            try session.show(answer) { Self.lines(answer, width: session.terminal.width) }
            // The other warnings were printed before.
            for warning in answer.member("warnings")?.arrayValue ?? []
            where warning.text("message").contains(TypeName.warningStart) {
                Console.note(TerminalText.sanitized(warning.text("message")))
            }
            for name in self.files.compactMap({ $0.split(separator: "/").last.map { String($0) } })
            where name.lowercased().hasSuffix(TypeName.fileSuffix) && TypeName(fileName: name) == nil {
                Console.note(
                    "\(TerminalText.sanitized(name)) was stored as a plain file. A data type's name is "
                        + "\(TypeName.form), followed by \(TypeName.fileSuffix)."
                )
            }
            for name in Self.plainYAMLFiles(in: answer) {
                Console.note(
                    "\(TerminalText.sanitized(name)) was stored as a plain file. A bundle's name ends in .bundle.yaml; "
                        + "schedules are set with 'thalweg schedules'."
                )
            }
        }
    }

    /// The form of all files, each under its base name; two files of one name are refused. Prints their warnings.
    package static func form(
        of paths: [String],
        tenantID: String?,
        read: (String) throws(ClientFailure) -> [UInt8]
    ) throws(ClientFailure) -> MultipartForm {
        var files: [MultipartForm.File] = []
        var decisions: [DMNFile] = []
        for path in paths {
            let name = path.split(separator: "/").last.map { String($0) } ?? path
            guard !files.contains(where: { $0.name == name }) else {
                throw .usage("two files are named \(name); rename one, or deploy them separately")
            }
            let content = try read(path)
            LintCommand.warn(of: content, in: path)
            if ResourceLint.hasDecisions(name) { decisions.append(DMNFile(name: name, bytes: content)) }
            files.append(MultipartForm.File(name: name, content: content))
        }
        for file in decisions {
            for warning in ResourceLint.warnings(in: file.bytes, of: file.name, beside: decisions) {
                Console.note(TerminalText.sanitized(warning))
            }
        }
        return MultipartForm(files: files, tenantID: tenantID)
    }

    /// The files that were probably meant to be more than a resource.
    static func plainYAMLFiles(in answer: JSONValue) -> [String] {
        (answer.member("deployments")?.arrayValue ?? []).compactMap { $0.member("resource")?.text("resourceName") }
            .filter { ($0.hasSuffix(".yaml") || $0.hasSuffix(".yml")) && !$0.hasSuffix(".service.yaml") }
    }

    /// A table of what was deployed.
    static func lines(_ answer: JSONValue, width: Int?) -> [String] {
        var table = Table([.text("KIND"), .text("ID"), .number("VERSION"), .key("KEY"), .text("FILE").dropped(1)])
        for entry in answer.member("deployments")?.arrayValue ?? [] {
            for kind in DeployedKind.all {
                guard let item = entry.member(kind.member) else { continue }
                let type = kind.member == "resource" ? TypeName(fileName: item.text(kind.id)) : nil
                table.append([
                    type == nil ? kind.name : "type", type?.name ?? item.text(kind.id), item.digits(kind.version),
                    item.text(kind.key),
                    item.text("resourceName"),
                ])
            }
        }
        let lines = table.lines(fitting: width)
        return lines.isEmpty ? ["deployed \(answer.text("deploymentKey"))"] : lines
    }
}

/// Where each kind of resource keeps its id, version and key in a deployment's response.
private struct DeployedKind {
    let name: String
    let member: String
    let id: String
    let version: String
    let key: String

    static let all = [
        DeployedKind(
            name: "process",
            member: "processDefinition",
            id: "processDefinitionId",
            version: "processDefinitionVersion",
            key: "processDefinitionKey"
        ),
        DeployedKind(
            name: "decision",
            member: "decisionDefinition",
            id: "decisionDefinitionId",
            version: "version",
            key: "decisionDefinitionKey"
        ),
        DeployedKind(
            name: "requirements",
            member: "decisionRequirements",
            id: "decisionRequirementsId",
            version: "version",
            key: "decisionRequirementsKey"
        ),
        DeployedKind(name: "form", member: "form", id: "formId", version: "version", key: "formKey"),
        DeployedKind(name: "resource", member: "resource", id: "resourceId", version: "version", key: "resourceKey"),
    ]
}
