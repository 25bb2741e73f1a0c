import Basics
import HTTPAPI
import JSON
import JobKit
import ObjectsFeature

/// A request to a webhook, as its expressions see it. Several events may look at it, but its body is parsed once, and
/// its files are stored once.
final class WebhookRequest {
    private static let fileLimit = 100

    let call: Call
    let tenantID: String
    private let contentType: String
    /// By whether a multipart body is taken apart.
    private var bodies: [Bool: JSONValue] = [:]
    private var stored: [JSONValue]?

    init(_ call: Call, tenantID: String) {
        (self.call, self.tenantID) = (call, tenantID)
        contentType = call.request.header("Content-Type") ?? ""
    }

    private var isMultipart: Bool { contentType.lowercased().hasPrefix("multipart/form-data") }

    /// The scope with `request`. A browser may add a user's login for this server, which a model must not store.
    func scope(storesUploads: Bool, withAuthorization: Bool = false) async throws -> JSONObject {
        var (headers, scope) = (JSONObject(), JSONObject())
        for name in Set(call.request.headers.map { $0.name.lowercased() }).sorted()
        where name != "cookie" && (withAuthorization || name != "authorization") {
            headers.set(name, .string(call.request.header(name) ?? ""))
        }
        let hasParts = storesUploads && isMultipart
        if bodies[hasParts] == nil { bodies[hasParts] = hasParts ? try await partsWithoutFiles() : try body() }
        let (body, parameters) = (bodies[hasParts] ?? .null, Self.fields(call.request.target.query))
        scope.set("request", JSONValue(members: ["body": body, "headers": .object(headers), "params": parameters]))
        return scope
    }

    /// Stores the uploaded files, and returns their references.
    func documents() async throws -> [JSONValue] {
        if isMultipart, stored == nil {
            stored = try await DocumentStore(collection: "documents", tenantID: tenantID).storeFiles(of: call)
        }
        return stored ?? []
    }

    private func body() throws -> JSONValue {
        let bytes = call.request.body
        if contentType.lowercased().hasPrefix("application/x-www-form-urlencoded") {
            return Self.fields(String(decoding: bytes, as: UTF8.self)[...])
        }
        if bytes.isEmpty { return .object(JSONObject()) }
        if let parsed = try? JSONParser.parse(bytes, limits: JSONLimits(depth: 64)) { return parsed }
        guard !Call.isJSON(contentType) else { throw Problem.invalid("The body is not JSON of at most 64 levels") }
        return .decoded(bytes)
    }

    /// A name that occurs several times has a list.
    private func partsWithoutFiles() async throws -> JSONValue {
        let parts = try PartReader(BodyReader(call.request), contentType: contentType)
        var (names, values, fileCount) = ([String](), [String: [JSONValue]](), 0)
        while let head = try await parts.next() {
            var bytes: [UInt8] = []
            try await parts.fill(&bytes, to: .max)
            if let name = head.fileName {
                if !name.isEmpty { fileCount += 1 }
                guard fileCount > Self.fileLimit else { continue }
                throw Problem.invalid("A request can have \(Self.fileLimit) files. Send several requests")
            }
            guard let text = String(validating: bytes, as: UTF8.self) else {
                throw Problem.invalid("The part \(Problem.quoted(head.name)) is not UTF-8. Give it a file name")
            }
            if values[head.name] == nil { names.append(head.name) }
            values[head.name, default: []].append(.string(text))
        }
        var fields = JSONObject()
        for name in names {
            let given = values[name] ?? []
            fields.set(name, given.count == 1 ? given[0] : .array(given))
        }
        return .object(fields)
    }

    private static func fields(_ text: Substring) -> JSONValue {
        var fields = JSONObject()
        for pair in text.replacing("+", with: " ").split(separator: "&") {
            let (name, value) = (pair.prefix { $0 != "=" }, pair.drop { $0 != "=" }.dropFirst())
            fields.set(PercentEncoding.decode(name.utf8), .string(PercentEncoding.decode(value.utf8)))
        }
        return .object(fields)
    }
}
