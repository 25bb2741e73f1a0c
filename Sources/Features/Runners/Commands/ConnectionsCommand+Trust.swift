import Basics
import CommandLineClient
import CommandParsing
import JSON

extension ConnectionsCommand {
    struct Trust: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "trust",
            abstract: "Make a database connection accept one certificate, such as a self-signed one.",
            discussion: """
                It sets 'fingerprint', and removes 'ca' and 'sslmode'. Like every change of a connection, it needs the \
                password again, at the prompt or on standard input.

                Example:
                  thalweg connections trust erp "$(openssl x509 -in db.pem -noout -fingerprint -sha256 | cut -d= -f2)"
                """
        )

        @Argument(help: "The connection's name.")
        var name: String

        @Argument(help: "The SHA-256 fingerprint of the server's certificate.")
        var fingerprint: String

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                guard let item = try await ConnectionsCommand.lookup.find(self.name, session) else {
                    throw ClientFailure.refused("connection \(self.name) was not found; see: thalweg connections list")
                }
                guard ["postgres", "odbc"].contains(item.text("type")) else {
                    throw ClientFailure.refused("connection \(self.name) is not of the type postgres or odbc")
                }
                var settings = item.member("settings")?.objectValue ?? JSONObject()
                for replaced in ["ca", "sslmode"] { _ = settings.remove(replaced) }
                settings.set("fingerprint", .string(self.fingerprint))
                var (body, secrets) = (JSONFields(texts: ["type": item.text("type")]), JSONFields())
                for name in item.member("secretNames")?.arrayValue?.compactMap(\.stringValue) ?? [] {
                    secrets[name] = .string(try PasswordPrompt.secret("\(name): ", noun: name))
                }
                (body["settings"], body["secrets"]) = (.object(settings), secrets.value)
                body["processes"] = item.member("processes")
                let (tenant, version) = (item.text("tenantId").percentEncoded, item.text("updatedAt").percentEncoded)
                var request = APIRequest(
                    method: .put,
                    root: APIRequest.ownRoot,
                    path: "/connections/\(self.name.percentEncoded)?tenantId=\(tenant)&basedOn=\(version)",
                    body: .json(body.value),
                    subject: "connection \(self.name)"
                )
                request.isForAllTenants = true
                try await session.change(request, saying: "connection \(self.name) trusts this certificate")
            }
        }
    }
}
