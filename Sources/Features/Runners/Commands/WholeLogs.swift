import Basics
import CommandLineClient
import JSON
import JobKit
import ProcessKit

/// Fetches the logs that are longer than what is replicated, a MiB at a time, and shows or searches them here.
struct WholeLogs {
    private let session: Session
    private let grep: [UInt8]?
    /// The parts of each attempt, by its heading and in their order.
    private var parts: [String: [JSONValue]] = [:]
    /// For each that was shown: whether nothing of it was missing.
    private var shown: [String: Bool] = [:]

    init(_ session: Session, grep: String?) { (self.session, self.grep) = (session, grep.map { Array($0.utf8) }) }

    var isEmpty: Bool { self.parts.isEmpty }

    /// Says which job and attempt a part, or a piece of the replicated log, is from.
    static func heading(of item: JSONValue) -> String {
        "== \(item.text("processDefinitionId"))/\(item.text("elementId")), job \(item.text("jobKey")), "
            + "attempt \(item.digits("attempt"))"
    }

    private static func request(_ path: String) -> APIRequest {
        APIRequest(method: .get, root: APIRequest.ownRoot, path: "/job-logs/parts" + path, subject: "whole logs")
    }

    mutating func find(key: String?, process: String?, element: String?) async throws {
        let answer = try await self.session.connection.send(Self.request(key.map { "?key=\($0)" } ?? ""))
        for node in answer.read(as: LogPartList.self).silentNodes {
            Console.note("node \(node) is not responding, so the middle of long logs that it stores is missing")
        }
        let tenant = self.session.connection.tenant
        let fitting = (answer.member("items")?.arrayValue ?? []).filter { item in
            let part = item.read(as: ListedLogPart.self)
            let wanted = [(process, part.processID), (element, part.elementID), (tenant, part.tenantID)]
            return wanted.allSatisfy { $0 == nil || $0 == $1 }
        }
        self.parts = Dictionary(grouping: fitting, by: Self.heading)
    }

    /// Shows the whole log that a piece of the replicated one belongs to, on the first call for it.
    ///
    /// - Returns: false if the piece has to be shown: there is no whole log, or some of it is missing.
    mutating func show(inPlaceOf item: JSONValue, heading: inout String) async throws -> Bool {
        let own = Self.heading(of: item)
        guard let parts = self.parts[own] else { return false }
        if self.shown[own] == nil { self.shown[own] = try await self.show(parts, heading: &heading) }
        return self.shown[own] == true
    }

    /// Shows the logs that no replicated piece has referred to.
    mutating func showRest(heading: inout String) async throws {
        for name in self.parts.keys.sorted() {
            _ = try await self.show(inPlaceOf: self.parts[name]?.first ?? .null, heading: &heading)
        }
    }

    /// - Returns: whether nothing was missing.
    private func show(_ parts: [JSONValue], heading: inout String) async throws -> Bool {
        var (position, hasGap, hasEnd) = (0, false, false)
        let name = TerminalText.sanitized(Self.heading(of: parts[0]).dropFirst(3).description)
        for part in parts {
            var offset = Int(part.read(as: ListedLogPart.self).offset)
            if offset > position {
                Console.note("\(name): bytes \(position + 1) to \(offset) of the whole log are not there")
                (position, hasGap) = (offset, true)
            }
            try await self.read(part) { text in
                // Text that a runner resent to another node is stored twice.
                if offset >= position { try self.print(text, of: part, heading: &heading) }
                offset += text.count
                (position, hasEnd) = (max(position, offset), hasEnd || text.isEmpty)
            }
        }
        if !hasEnd { Console.note("\(name): the whole log has no end yet, or has lost it") }
        // What is replicated of it follows, under a heading of its own.
        if hasGap || !hasEnd { heading = "" }
        return hasEnd && !hasGap
    }

    /// Ends early if the part is damaged, or is deleted meanwhile.
    private func read(_ part: JSONValue, _ take: ([UInt8]) throws -> Void) async throws {
        var (frames, start) = (FrameStream(), 0)
        while !frames.isDamaged {
            let request = Self.request("/\(part.read(as: ListedLogPart.self).name.percentEncoded)?from=\(start)")
            let bytes: [UInt8]
            do {
                bytes = try await self.session.connection.response(to: request).body
            } catch let failure as ClientFailure where failure.status == 404 || failure.status == 502 {
                return
            }
            guard !bytes.isEmpty else { return }
            start += bytes.count
            frames.add(bytes)
            while let text = frames.next() { try take(text) }
        }
    }

    private func print(_ bytes: [UInt8], of part: JSONValue, heading: inout String) throws {
        let text = String(decoding: self.grep.map { WholeLog.lines(of: bytes, with: $0) } ?? bytes, as: UTF8.self)
        guard !text.isEmpty else { return }
        if self.session.isJSON, var item = part.objectValue {
            item.set("text", .string(text))
            return try Console.line(JSONValue.object(item).compactText)
        }
        let own = Self.heading(of: part)
        if exchange(&heading, with: own) != own { try Console.line(TerminalText.sanitized(own)) }
        guard self.session.terminal.isOutputTerminal else { return try Console.output(text) }
        let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        try Console.lines(lines.dropLast(lines.last == "" ? 1 : 0).map { TerminalText.sanitized(String($0)) })
    }
}
