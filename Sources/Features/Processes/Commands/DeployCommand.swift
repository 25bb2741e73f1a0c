package import CommandLineClient
package import CommandParsing
import JSON
import JSONSchema

package struct DeployCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "deploy",
        abstract: "Deploy process models, bundles, decisions, forms, data types and other files.",
        discussion: """
            All files become one deployment: either every file is accepted or none is. A model that is unchanged since \
            its last deployment keeps its version. A deployment that would break running work is refused.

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

    @OptionGroup var strict: StrictOption
    @OptionGroup var breakage: BreakageOption
    @OptionGroup var common: CommonOptions

    package init() {}

    package func run() async throws {
        try await self.common.perform { session in
            let (form, warnings) = try Self.reviewedForm(of: self.files, tenantID: session.connection.tenant)
            try StrictOption.report(warnings, isStrict: self.strict.isOn)
            try BreakageOption.judge(try await session.objections(to: form) ?? [], accepting: self.breakage.accepted)
            let answer = try await session.withProgress({ "deploying" }) {
                try await session.connection.send(.deploy(form))
            }
            try session.show(answer) { Self.lines(answer, width: session.terminal.width) }
            var fromServer = ServerWarnings(besides: warnings.map(\.text))
            fromServer.print(in: answer)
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
            guard self.strict.isOn, fromServer.printed.contains(where: { $0.hasSuffix("[broken-schedule]") }) else {
                return
            }
            throw ClientFailure.refused(
                "the files are deployed, but --strict allows no warnings; change the schedules that no longer fit"
            )
        }
    }

    /// The form of files on disk, and their warnings.
    package static func reviewedForm(of paths: [String], tenantID: String?) throws -> (MultipartForm, [FileWarning]) {
        let files = try paths.map { (name: $0, content: try FileContents.resource(at: $0)) }
        let contents = Dictionary(files.map { ($0.name, $0.content) }) { $1 }
        return (try Self.form(of: paths, tenantID: tenantID) { contents[$0] ?? [] }, FileWarning.all(in: files))
    }

    /// The form of all files, each under its base name; two files of one name are refused.
    package static func form(
        of paths: [String],
        tenantID: String?,
        read: (String) throws(ClientFailure) -> [UInt8]
    ) throws(ClientFailure) -> MultipartForm {
        var files: [MultipartForm.File] = []
        for path in paths {
            let name = path.split(separator: "/").last.map { String($0) } ?? path
            guard !files.contains(where: { $0.name == name }) else {
                throw .usage("two files are named \(name); rename one, or deploy them separately")
            }
            files.append(MultipartForm.File(name: name, content: try read(path)))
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
