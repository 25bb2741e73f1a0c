import Basics
import CommandLineClient
package import CommandParsing
import JSON
import ProcessKit

package struct FormsCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "forms",
        abstract: "List deployed forms, or print one.",
        discussion: """
            Examples:
              thalweg forms
              thalweg forms show expense-request
            """,
        subcommands: [FormsListCommand.self, FormsShowCommand.self],
        defaultSubcommand: FormsListCommand.self
    )

    package init() {}
}

struct FormsListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List the latest version of each form, or all versions of one.",
        discussion: """
            KEY is what "thalweg delete" takes to delete that version.

            Examples:
              thalweg forms list
              thalweg forms list expense-request
            """
    )

    @Argument(help: ArgumentHelp("Id of a form whose versions to list.", valueName: "id"))
    var formID: String?

    @OptionGroup var watch: WatchOption
    @OptionGroup var common: CommonOptions

    private static let format = ListFormat(
        emptyText: "no forms",
        columns: [.text("FORM"), .number("VERSION"), .key("KEY"), .text("FILE").dropped(1)],
        cells: { item in
            let form = item.read(as: ListedForm.self)
            return [form.id, String(form.version), form.key, form.resourceName]
        }
    )

    func run() async throws {
        let path = "/forms" + (self.formID.map { "?formId=" + $0.percentEncoded } ?? "")
        let request = APIRequest(method: .get, root: APIRequest.ownRoot, path: path, subject: "forms")
        try await self.common.perform(self.watch) { try await $0.list(whole: request, format: Self.format) }
    }
}

struct FormsShowCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Print a form as it was deployed.",
        discussion: """
            Example:
              thalweg forms show expense-request --version 2 > expense-request.form

            With --json the form is printed on one line.
            """
    )

    @Argument(help: ArgumentHelp("The form's id.", valueName: "id"))
    var formID: String

    @Option(help: "Version of the form. Default: the latest.")
    var version: Int?

    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await self.common.perform { session in
            var path = "/deployed-files?kind=form&id=" + self.formID.percentEncoded
            if let version = self.version { path += "&version=\(version)" }
            if let tenant = session.connection.tenant { path += "&tenantId=" + tenant.percentEncoded }
            let request = APIRequest(method: .get, root: APIRequest.ownRoot, path: path, subject: "form \(self.formID)")
            let item = try SearchPage(try await session.connection.send(request)).items.first
            guard let file = item.flatMap({ Base64.decode($0.read(as: ShownDeployedFile.self).content) }), !file.isEmpty
            else {
                throw ClientFailure.refused("the response has no file; check that --url points to a Thalweg server")
            }
            if session.isJSON { return try Console.line(JSONText.parse(file).compactText) }
            try Console.file(file)
        }
    }
}
