import Basics
import CommandLineClient
import JSON
import JobKit
import JobSchema
import ProcessKit

/// Serves what a plug-in asks of the runner during one call, one request after the other.
final class HostRequests {
    let context: JobContext
    private let needs: PluginManifest.Needs
    private let arguments: JSONValue
    let watch: Watch?
    private lazy var streams = PluginStreams(context, roots: roots)

    private var roots: [String] { needs.folders + Self.texts(in: arguments) + (watch.map { [$0.eventFolder] } ?? []) }

    /// - Parameter arguments: as the step gave them. The plug-in may use the paths in them.
    init(_ needs: PluginManifest.Needs, _ context: JobContext, arguments: JSONValue = .null, watch: Watch? = nil) {
        (self.needs, self.context, self.arguments, self.watch) = (needs, context, arguments, watch)
    }

    /// A separator such as "/" is no path.
    private static func texts(in value: JSONValue) -> [String] { value.texts.filter { !$0.allSatisfy("/.".contains) } }

    private static func event(_ given: JobArguments) throws -> WatchedEvent {
        guard let id = try given.scalar("id") else { throw given.mismatch("id", expected: "a text or a number") }
        let failure = try given.text("failure")
        let nothing: JSONValue = failure == nil ? JSONValue(members: [:]) : .null
        var event = WatchedEvent(id: id, trigger: given["trigger"] ?? nothing)
        event.failure = failure
        if try given.object("position") != nil { event.position = given["position"]?.objectValue }
        return event
    }

    func serve(_ method: String, _ parameters: JSONValue) async throws -> JSONValue {
        let given = try JobArguments(parameters, path: method)
        switch (method, watch) {
        case ("http", _): return try await PluginWebRequest(given, hosts: needs.hosts, context).send()
        case ("open", _), ("read", _), ("create", _), ("write", _), ("close", _):
            return try await onOwnThread { [streams] in try streams.serve(method, given) }
        case ("checkpoint", nil):
            return JSONValue(members: ["value": try await context.cluster.checkpoint(saving: given["value"]).value])
        case ("emit", let watch?):
            guard let id = try given.scalar("id") else { throw given.mismatch("id", expected: "a text or a number") }
            let trigger = given["trigger"] ?? JSONValue(members: [:])
            let isNew = try await watch.deliver(id: id, trigger: trigger, cursor: given["cursor"])
            return JSONValue(members: ["isNew": .bool(isNew)])
        case ("emitAll", let watch?):
            guard let items = given["events"]?.arrayValue else { throw given.mismatch("events", expected: "a list") }
            let events = try items.map { try Self.event(JobArguments($0, path: "events")) }
            return JSONValue(members: ["created": .int(Int64(try await watch.deliver(events)))])
        case ("room", let watch?): return JSONValue(members: ["room": .int(Int64(try await watch.room()))])
        case ("cursor", let watch?): try await watch.save(cursor: given["cursor"] ?? .null)
        case ("healthy", let watch?): watch.markHealthy()
        default: throw JobFailure.unsupported("The method \(quoted(method)) is not available in this call")
        }
        return JSONValue(members: [:])
    }
}

extension JobArguments {
    /// Bytes in Base64.
    func bytes(_ name: String) throws -> [UInt8]? {
        guard let text = try text(name) else { return nil }
        guard let bytes = Base64.decode(padded: text) else { throw mismatch(name, expected: "Base64") }
        return bytes
    }
}

extension JSONValue {
    static func base64(_ bytes: [UInt8]) -> JSONValue { .string(Base64.encode(bytes)) }
}
