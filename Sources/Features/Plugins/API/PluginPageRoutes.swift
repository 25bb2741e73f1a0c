import Basics
import CPluginKit
import HTTPAPI
import JSON
import JobSchema
import PluginHost

/// The console pages of plug-ins. The console fetches a page as data and hands it to an empty sandboxed frame, so a
/// plug-in's markup is never served as a document of this origin.
enum PluginPageRoutes {
    private static let byteLimit = 4 << 20

    /// The frame has no origin, and so no cookies or storage. It can load nothing and connect nowhere.
    private static let policy =
        "sandbox allow-scripts allow-forms; default-src 'none'; script-src 'unsafe-inline' data:; "
        + "style-src 'unsafe-inline' data:; img-src data: blob:; form-action 'none'; base-uri 'none'; "
        + "frame-ancestors 'self'"

    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/plugin-pages/{name}",
            "Get a console page of an enabled plug-in, with its files in Base64",
            needs: .login,
            gives: PluginPageContent.shape,
            handler: page
        ),
        Route(.GET, "/plugin-frame", "Get the frame for plug-in pages", needs: .open, answers: []) { _ in
            let script = String(cString: pluginFrameScript())
            var response = Response.text(
                "<!doctype html><meta charset=\"utf-8\"><script>\(script)</script>",
                contentType: "text/html; charset=utf-8"
            )
            response.fields.append(("Content-Security-Policy", PluginPageRoutes.policy))
            return response
        },
    ]

    @Sendable
    private static func page(_ call: Call) async throws -> Response {
        let name = String(call.parameter)
        for plugin in try await call.enabledPlugins() {
            guard let page = plugin.manifest.pages.first(where: { $0.fullName == name }),
                let given = page.json["path"]?.stringValue
            else { continue }
            let path = given.split(separator: "/").filter { $0 != "." }.joined(separator: "/")
            let files = try Self.files(beside: path, in: try await call.package(of: plugin))
            return .message(
                PluginPageContent(
                    name: name,
                    title: page.json["title"]?.stringValue ?? name,
                    path: path,
                    digest: plugin.digest,
                    operations: page.json["operations"] ?? .array([]),
                    files: .object(files)
                )
            )
        }
        throw Problem.notFound("No enabled plug-in has the page \(Problem.quoted(name)). See 'thalweg plugins'")
    }

    /// The page and the rest of its folder. At the top of the package are the plug-in's sources, which stay private.
    private static func files(beside path: String, in plugin: PluginPackage) throws(Problem) -> JSONObject {
        let folder = path.lastIndex(of: "/").map { String(path[...$0]) }
        let shown = plugin.files.filter { file in folder.map { file.key.hasPrefix($0) } ?? (file.key == path) }
        guard shown.values.reduce(0, { $0 + $1.count }) <= Self.byteLimit else {
            let detail = "The files in the folder of \(Problem.quoted(path)) exceed 4 MiB. Move some of them elsewhere"
            throw Problem(status: 409, title: "INVALID_STATE", detail: detail)
        }
        var files = JSONObject()
        for (name, bytes) in shown.sorted(by: { $0.key < $1.key }) { files.set(name, .string(Base64.encode(bytes))) }
        return files
    }
}
