import CommandLineClient
import CommandParsing
import HTTPAPI
import JSON

struct ErasuresCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "erasures",
        abstract: "List the erasures, or show the report of one.",
        discussion: """
            A report says for each node and place whether the values are erased, held or will expire.

            Example:
              thalweg erasures 4711 --wait
            """
    )

    @Argument(help: "The key of an erasure.", transform: KeyArgument.argument)
    var key: KeyArgument?

    @Flag(help: "Wait until the erasure is completed on all nodes.")
    var wait = false

    @OptionGroup var watch: WatchOption
    @OptionGroup var common: CommonOptions

    func validate() throws { if wait, key == nil { throw ValidationError("--wait needs the key of an erasure") } }

    func run() async throws {
        try await common.perform(watch) { session in
            let request = APIRequest.own(.get, "/erasures" + (key.map { "/" + $0.text } ?? ""))
            var answer = try await session.connection.send(request)
            while wait, answer.read(as: ErasureReport.self).state == .open {
                try await Task.sleep(for: .seconds(1))
                answer = try await session.connection.send(request)
            }
            try session.show(answer) {
                guard key == nil else { return answer.read(as: ErasureReport.self).text }
                let lines = answer.items(as: ErasureReport.self).map(\.summary)
                return lines.isEmpty ? ["no erasures"] : lines
            }
        }
    }
}

extension APIRequest {
    /// A request of this feature, to which the connection adds no tenant.
    static func own(_ method: Method, _ path: String, _ body: JSONValue? = nil) -> APIRequest {
        let content = body.map { Body.json($0) } ?? .none
        return APIRequest(
            method: method,
            root: ownRoot,
            path: path,
            body: content,
            isForAllTenants: true,
            subject: "it"
        )
    }
}
