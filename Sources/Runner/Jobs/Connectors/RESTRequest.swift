import Basics
import CommandLineClient
import ConnectorKit
import Foundation
import JSON
import JobKit
import JobSchema
import OutboundHTTP

/// The REST and GraphQL connectors, as an `http` job.
struct RESTRequest: ConnectorRequest {
    let servers: [(host: String, port: Int)]
    private let connection: Connection
    private let arguments: JSONFields
    /// The fields of a multipart body that are files.
    private var files: [(field: String, documents: [Document])] = []
    private let storesResponse, groupsCookies: Bool
    private let followsRedirects: Bool?
    /// `JSON` or `TEXT`, if the model chooses how the body is read, and the encoding of the text.
    private let format, encoding: String?
    /// Nil for no limit.
    private let seconds: Int?

    init(graphQL inputs: JSONValue) throws {
        var rest = inputs.member("graphql")?.objectValue ?? JSONObject()
        var operation = JSONFields(texts: ["query": try inputs.requiredInput("graphql.query")])
        operation["variables"] = inputs.member("graphql")?.member("variables")
        let isRead = inputs.input("graphql.method") == "GET"
        rest.set("url", .string(try inputs.requiredInput("graphql.url")))
        rest.set("method", .string(isRead ? "GET" : "POST"))
        rest.set(isRead ? "queryParameters" : "body", operation.value)
        for name in ["authentication", "documentReturnFormat"] { rest.set(name, inputs.member(name) ?? .null) }
        try self.init(.object(rest))
    }

    init(_ inputs: JSONValue) throws {
        var (headers, query) = (try inputs.texts("headers"), try inputs.texts("queryParameters"))
        var (settings, secrets) = (JSONFields(texts: ["url": try inputs.requiredInput("url")]), JSONFields())
        func login(_ name: String) throws -> JSONValue { .string(try inputs.requiredInput("authentication." + name)) }
        func optional(_ name: String) -> JSONValue? { inputs.input("authentication." + name).map { .string($0) } }
        switch inputs.input("authentication.type") {
        case "basic":
            (settings["auth"], settings["user"]) = (.string("basic"), try login("username"))
            secrets["password"] = optional("password")
        case "bearer": (settings["auth"], secrets["token"]) = (.string("bearer"), try login("token"))
        case "apiKey":
            let (name, key) = (try inputs.requiredInput("authentication.name"), try login("value"))
            if optional("apiKeyLocation") == .string("query") { query.set(name, key) } else { headers.set(name, key) }
        case "oauth-client-credentials-flow":
            (settings["auth"], settings["tokenUrl"]) = (.string("oauth2"), try login("oauthTokenEndpoint"))
            (settings["clientId"], secrets["clientSecret"]) = (try login("clientId"), try login("clientSecret"))
            (settings["scope"], settings["audience"]) = (optional("scopes"), optional("audience"))
            settings["clientAuthentication"] = optional("clientAuthentication")
        default: break
        }
        let connection = Connection(HTTPConnection.self, settings: settings, secrets: secrets)
        self.connection = connection
        servers = try ["url", "tokenUrl"].compactMap { connection.settings[$0] }.map { text in
            guard let origin = URL(typed: text)?.origin else {
                throw JobFailure.invalid("An input is not an address like https://api.example.com/orders. Correct it")
            }
            return (origin.host, origin.port)
        }
        let method = try inputs.requiredInput("method")
        var arguments = JSONFields(texts: ["method": method, "connection": "connector"])
        if var body = inputs.member("body"), !["GET", "HEAD"].contains(method) {
            if inputs.input("ignoreNullValues") == "true" { body = Self.withoutNulls(body) }
            let type = Self.contentType(in: headers)
            if type == nil { headers.set("Content-Type", .string("application/json")) }
            if body.isObject, type?.hasPrefix(RequestBody.formType) == true {
                arguments["form"] = .object(try inputs.texts("body"))
            } else if body.isObject, try Self.isMultipart(inputs) {
                // As texts, because an object could name a file of the runner.
                arguments["multipart"] = .object(try inputs.texts("body"))
                for field in body.objectValue?.members ?? [] {
                    let items = field.value.arrayValue ?? [field.value]
                    let documents = items.compactMap(Document.init)
                    if !items.isEmpty, documents.count == items.count { files.append((field.key, documents)) }
                }
            } else {
                arguments["body"] = body
            }
        }
        (arguments["headers"], arguments["query"]) = (.object(headers), .object(query))
        self.arguments = arguments
        (format, encoding) = (
            inputs.input("documentReturnFormat.choice"), inputs.input("documentReturnFormat.encoding")
        )
        storesResponse = inputs.input("storeResponse") == "true" || format == "DOCUMENT"
        groupsCookies = inputs.input("groupSetCookieHeaders") == "true"
        followsRedirects = inputs.input("followRedirects").map { $0 == "true" }
        seconds = try Self.timeout(inputs)
    }

    private static func timeout(_ inputs: JSONValue) throws -> Int? {
        let limits = try ["read", "connection", "write"].map { $0 + "TimeoutInSeconds" }.map { name -> Int in
            guard let seconds = UInt32(inputs.input(name) ?? "0") else {
                throw JobFailure.invalid("'\(name)' must be a whole number")
            }
            return Int(seconds)
        }
        return limits[0] == 0 ? nil : limits.reduce(0, +)
    }

    private static func contentType(in headers: JSONObject) -> String? {
        headers.members.first { $0.key.lowercased() == "content-type" }?.value.stringValue?.lowercased()
    }

    static func isMultipart(_ inputs: JSONValue) throws -> Bool {
        contentType(in: try inputs.texts("headers"))?.hasPrefix("multipart/") == true
    }

    private static func withoutNulls(_ value: JSONValue) -> JSONValue {
        guard let object = value.objectValue else {
            return value.arrayValue.map { .array($0.map(withoutNulls)) } ?? value
        }
        var kept = JSONObject()
        for entry in object.members where !entry.value.isNull { kept.set(entry.key, withoutNulls(entry.value)) }
        return .object(kept)
    }

    func run(_ context: JobContext) async throws -> JSONValue {
        guard let seconds else { return try await send(context) }
        return try await withThrowingTaskGroup(of: JSONValue.self) { group in
            group.addTask { try await send(context) }
            group.addTask {
                try await Task.sleep(for: .seconds(seconds))
                throw JobFailure("TIMEOUT", "There was no response within \(seconds) s. See 'readTimeoutInSeconds'")
            }
            defer { group.cancelAll() }
            return try await group.next() ?? .null
        }
    }

    private func argumentsWithFiles(_ context: JobContext) async throws -> JSONValue {
        guard var parts = arguments["multipart"]?.objectValue else { return arguments.value }
        for (field, documents) in files {
            var described: [JSONValue] = []
            for document in documents {
                let (path, name) = (try await document.path(context.cluster), document.fileName)
                described.append(
                    JSONFields(texts: ["file": path, "filename": name, "contentType": document.contentType]).value
                )
            }
            parts.set(field, .array(described))
        }
        var arguments = arguments
        arguments["multipart"] = .object(parts)
        return arguments.value
    }

    private func body(_ bytes: [UInt8], type: String?, format: String?) throws -> JSONValue {
        if bytes.isEmpty { return .null }
        if format != "TEXT", let parsed = try? JSONParser.parse(bytes) {
            // A plain text such as `1.10` or `null` is JSON only by chance.
            let isDeclared = format == "JSON" || type?.lowercased().contains("json") == true
            if isDeclared || parsed.isObject || parsed.arrayValue != nil { return parsed }
        }
        guard format != "JSON" else {
            throw JobFailure.badContent("The response is not JSON. Set 'documentReturnFormat.choice' to TEXT")
        }
        return .decoded(bytes)
    }

    private func send(_ context: JobContext) async throws -> JSONValue {
        context.attempt.use(connection)
        let given = try await argumentsWithFiles(context)
        var job = try await HTTPJob(
            JobArguments(given, declared: HTTPJob.declaration.arguments, path: "input"),
            context
        )
        job.followsRedirects = followsRedirects
        let (response, url) = try await job.sendOnce()
        var (bytes, document) = ([UInt8](), JSONValue.null)
        if storesResponse, response.status < 400 {
            document = try await Document.store(contentType: response.headers.first(name: "Content-Type"), context) {
                try await WebClient.read(response, from: url, coding: response.contentCoding, $0)
            }
        } else {
            do {
                if let encoding, format == "TEXT", response.status < 300 {
                    let raw = try await WebClient.body(of: response, from: url, limit: JobLimits.resultBytes)
                    bytes = Array(try IntrinsicFunctions.text(raw, encoding: encoding).utf8)
                } else {
                    bytes = try await job.text(of: response, from: url, limit: JobLimits.resultBytes)
                }
            } catch let failure as JobFailure where failure.code == "TOO_LARGE" {
                // An error keeps its status, without the body.
                guard response.status >= 400 else {
                    throw JobFailure.tooLarge("The response has more than 2 MiB. Set 'storeResponse' to get a document")
                }
            }
        }
        var headers = JSONObject()
        for (name, _) in response.headers.prefix(200) {
            let (values, isList) = (response.headers[name], groupsCookies && name.lowercased() == "set-cookie")
            headers.set(name, isList ? .array(values.map { .string($0) }) : .string(values.joined(separator: ", ")))
        }
        let type = response.headers.first(name: "Content-Type")
        let body = try self.body(bytes, type: type, format: response.status < 300 ? format : nil)
        do {
            return try Self.result(response.status, .object(headers), body, document: document, context.attempt)
        } catch {
            var error = error
            error.failure.backoff = response.retryAfter ?? .zero
            throw error
        }
    }

    /// The result of a response, as Camunda's connector shapes it.
    static func result(_ status: Int, _ headers: JSONValue, _ body: JSONValue, document: JSONValue, _ attempt: Attempt)
        throws(ConnectorError) -> JSONValue
    {
        let reason = StatusCode.reason(for: status)
        let result = JSONValue(members: [
            "status": .count(status), "reason": .string(reason), "headers": headers, "body": body, "document": document,
        ])
        guard status >= 400 else { return result }
        // Masked before it is cut.
        let masked = attempt.secrets.masked(String(decoding: body.contentBytes, as: UTF8.self))
        let said = body.isNull ? "" : ": " + String(decoding: masked.utf8.prefix(500), as: UTF8.self)
        throw ConnectorError(
            failure: JobFailure("HTTP_\(status)", "The request was answered with \(status)\(said)"),
            code: String(status),
            message: reason,
            variables: JSONValue(members: ["response": result])
        )
    }
}
