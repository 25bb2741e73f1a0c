import Basics
import CommandLineClient
import Foundation
import JSON
import JobKit
import OutboundHTTP

/// The request `http`. The runner sends it, so that a sandbox needs no network and hosts can be checked by name.
struct PluginWebRequest {
    private static let bodyBytes = 8 << 20

    private let url: URL
    private let method: String
    private let headers: HeaderList
    private let body: [UInt8]?
    private let context: JobContext

    /// - Parameter hosts: those that the plug-in was granted, beside those of the call's connection.
    init(_ given: JobArguments, hosts: [String], _ context: JobContext) throws {
        guard let url = URL(string: try given.required("url")), let origin = url.origin else {
            throw given.mismatch("url", expected: "an address like https://api.example.com/orders")
        }
        let settings = context.attempt.connection?.settings ?? [:]
        if !["url", "tokenUrl"].contains(where: { URL(string: settings[$0] ?? "")?.origin == origin }) {
            let port = url.port ?? (url.scheme?.lowercased() == "https" ? 443 : 80)
            guard AllowedHosts(hosts).contains(host: origin.host, port: port) else {
                throw JobFailure.notAllowed(
                    "The plug-in may not connect to \(quoted("\(origin.host):\(port)")). Add it to 'needs.hosts'"
                )
            }
        }
        body = try given.bytes("bodyBase64") ?? given.text("body").map { Array($0.utf8) }
        guard body?.count ?? 0 <= Self.bodyBytes else { throw Self.tooLarge("request") }
        method = try given.text("method")?.uppercased() ?? "GET"
        guard !method.isEmpty, method.allSatisfy({ $0.isASCII && $0.isLetter }) else {
            throw given.mismatch("method", expected: "a method like GET")
        }
        // Another `Host` would reach another site on a shared server.
        let pairs = try given.pairs("headers").filter { $0.name.lowercased() != "host" }
        (self.url, self.context, headers) = (url, context, HeaderList(pairs.map { ($0.name, $0.value) }))
    }

    private static func tooLarge(_ what: String) -> JobFailure {
        .tooLarge("The body of the \(what) has more than \(bodyBytes >> 20) MiB. Use smaller pages or batches")
    }

    func send() async throws -> JSONValue {
        let content = body.map(OutboundRequest.Body.bytes)
        let client = context.shared(WebClient.self)
        let response = try await client.send(method, url, headers, content: content, context.attempt)
        let bytes: [UInt8]
        do {
            bytes = try await WebClient.body(of: response, from: url, limit: Self.bodyBytes)
        } catch let failure as JobFailure where failure.code == "TOO_LARGE" {
            throw Self.tooLarge("response")
        }
        var fields = JSONObject()
        for name in response.headers.map({ $0.name.lowercased() }) where name != "content-encoding" {
            fields.set(name, .string(response.headers[name].joined(separator: ", ")))
        }
        var result = JSONFields()
        (result["status"], result["headers"]) = (.int(Int64(response.status)), .object(fields))
        if let text = String(validating: bytes, as: UTF8.self) {
            result["body"] = .string(text)
        } else {
            result["bodyBase64"] = .base64(bytes)
        }
        return result.value
    }
}
