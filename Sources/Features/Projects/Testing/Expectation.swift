import BPMNModel
import CommandLineClient
package import JSON
import ProcessEngine

/// What must hold at a step of a test, or at its end.
struct Expectation: Sendable {
    private static let states = ["ACTIVE", "COMPLETED", "TERMINATED"]

    private let state: String?
    private let variables: JSONObject
    private let path: [String]
    private let skipped: [String]
    private let waitingAt: [String]?
    private let incidents: [ExpectedIncident]
    private let sent: JSONObject
    private let files: [(path: String, text: String)]
    private let result: JSONValue?

    /// - Parameter isFinal: whether the instance must have completed, unless the test says where it is instead.
    init(_ value: YAMLValue, isFinal: Bool, isDecision: Bool) throws {
        let keys = ["state", "variables", "path", "skipped", "waitingAt", "incident", "sent", "files"]
        try value.allow(isDecision ? ["result"] : keys)
        result = value["result"]?.json
        guard result != nil || !isDecision else { throw value.error("needs 'expect' with the decision's 'result'") }
        variables = try value["variables"]?.object() ?? JSONObject()
        (path, skipped) = (try value["path"]?.texts() ?? [], try value["skipped"]?.texts() ?? [])
        waitingAt = try value["waitingAt"]?.texts()
        incidents = try value["incident"]?.items.map(ExpectedIncident.init) ?? []
        for (_, calls) in try value["sent"]?.entries() ?? [] where calls.json.integerValue == nil {
            for call in calls.items { _ = try call.object() }
        }
        sent = try value["sent"]?.object() ?? JSONObject()
        files = try value["files"]?.entries().map { ($0.key, try $0.value.text()) } ?? []
        let named = try value["state"]?.text().uppercased()
        if let given = value["state"], !Self.states.contains(named ?? "") {
            throw given.error("must be one of \(Self.states.joined(separator: ", "))")
        }
        state = named ?? (isFinal && waitingAt == nil && incidents.isEmpty ? "COMPLETED" : nil)
    }

    func check(result actual: JSONValue) throws {
        let lines = Self.difference("result", result, actual)
        guard lines.isEmpty else { throw TestFailure(lines) }
    }

    func check(_ observed: Observation, _ workers: TestWorkers, _ bench: TestBench) throws {
        let elements = bench.processes.flatMap(\.model.elements)
        let ids = elements.map(\.id)
        for id in path + skipped + (waitingAt ?? []) + incidents.compactMap(\.element) {
            try bench.require(id, among: ids, as: "element")
        }
        var lines: [String] = []
        if let state, state != observed.state { lines += Self.mismatch("state", state, observed.state) }
        lines += Self.differences(variables, try observed.variables, label: "variable ")
        lines += differences(inPath: observed)
        lines += differences(inIncidents: observed.incidents)
        for member in sent.members {
            let calls = try workers.attempts.filter { $0.names.contains(member.key) }.map { try $0.variables.object() }
            if calls.isEmpty {
                let jobs = elements.flatMap { [$0.job].compactMap { $0 } + $0.listeners.map(\.job) }
                let types = jobs.compactMap { if case .literal(let type) = $0.type { type } else { nil } }
                try bench.require(member.key, among: ids + types + workers.standInTypes, as: "job type or element")
            }
            lines += Self.differences(inCalls: calls, of: member.key, member.value)
        }
        for (path, text) in files { lines += Self.differences(inFile: path, text, try workers.files.content(of: path)) }
        guard lines.isEmpty else { throw TestFailure(lines) }
    }

    private func differences(inPath observed: Observation) -> [String] {
        let taken = observed.path
        var lines = skipped.filter(taken.contains).map { "'\($0)' should have been skipped, but was reached" }
        var rest = taken[...]
        for (place, id) in path.enumerated() {
            guard let found = rest.firstIndex(of: id) else {
                lines.append("path: '\(id)' was not reached" + (place == 0 ? "" : " after '\(path[place - 1])'"))
                break
            }
            rest = rest[(found + 1)...]
        }
        let waiting = Set(observed.waiting.map(\.elementID))
        guard let waitingAt, Set(waitingAt) != waiting else { return lines }
        return lines + Self.mismatch("waitingAt", "\(waitingAt.sorted())", "\(waiting.sorted())")
    }

    private func differences(inIncidents open: [IncidentRecord]) -> [String] {
        let missing = incidents.filter { !open.contains(where: $0.matches) }
        let unexpected = open.filter { found in !incidents.contains { $0.matches(found) } }
        return missing.map { "there is no incident\($0.conditions)" }
            + unexpected.prefix(1).map { "there is an unexpected incident at '\($0.elementID)'" }
    }

    /// A number counts the calls, a list describes each, and a mapping describes all.
    private static func differences(inCalls calls: [JSONObject], of name: String, _ wanted: JSONValue) -> [String] {
        let count = wanted.integerValue ?? wanted.arrayValue?.count ?? max(1, calls.count)
        guard count == calls.count else { return mismatch("calls of \(name)", "\(count)", "\(calls.count)") }
        return calls.enumerated().flatMap { place, call in
            let variables = (wanted.arrayValue?[place] ?? wanted).objectValue ?? JSONObject()
            return differences(variables, call, label: "call \(place + 1) of \(name), variable ")
        }
    }

    /// Ignores the kind of line ending, and a byte order mark.
    private static func differences(inFile path: String, _ text: String, _ content: [UInt8]?) -> [String] {
        guard let content else { return ["the file \(path) was not written"] }
        let found = String(decoding: content, as: UTF8.self).trimmingPrefix("\u{FEFF}")
        let (wanted, actual) = (lines(of: text[...]), lines(of: found))
        guard wanted != actual else { return [] }
        let place = zip(wanted, actual).prefix { $0 == $1 }.count
        func line(_ all: [Substring]) -> String { all.dropFirst(place).first.map { "\($0)" } ?? "the end of the file" }
        return mismatch("file \(path), line \(place + 1)", line(wanted), line(actual))
    }

    private static func lines(of text: Substring) -> [Substring] {
        let lines = text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" }
        return lines.last == "" ? lines.dropLast() : lines
    }

    /// A key with dots names a part of a variable. Lists count from 1, as in FEEL.
    private static func differences(_ wanted: JSONObject, _ actual: JSONObject, label: String) -> [String] {
        wanted.members.flatMap { member in
            let part = member.key.split(separator: ".").reduce(JSONValue?.some(.object(actual))) { value, name in
                guard let items = value?.arrayValue else { return value?.objectValue?[String(name)] }
                return Int(name).flatMap { $0 > 0 ? items.dropFirst($0 - 1).first : nil }
            }
            return difference(label + member.key, member.value, actual[member.key] ?? part)
        }
    }

    private static func difference(_ label: String, _ wanted: JSONValue?, _ actual: JSONValue?) -> [String] {
        guard let wanted, !wanted.isEquivalent(to: actual ?? .null) else { return [] }
        // Of a long value, only the part that differs is worth reading.
        if wanted.compactText.utf8.count > 200, let object = wanted.objectValue, let found = actual?.objectValue,
            Set(object.keys) == Set(found.keys)
        {
            return differences(object, found, label: label + ".")
        }
        return mismatch(label, wanted.excerpt, actual?.excerpt ?? "not set")
    }

    private static func mismatch(_ label: String, _ wanted: String, _ actual: String) -> [String] {
        ["\(label):", "  expected: \(wanted)", "  actual:   \(actual)"]
    }
}

private struct ExpectedIncident {
    let element: String?
    /// A part of its type or message.
    let message: String?

    init(_ value: YAMLValue) throws {
        if value.json.isObject { try value.allow(["element", "message"]) }
        element = try (value.json.isObject ? value["element"] : value)?.text()
        message = try value["message"]?.text()
    }

    var conditions: String { (element.map { " at '\($0)'" } ?? "") + (message.map { " with '\($0)'" } ?? "") }

    func matches(_ found: IncidentRecord) -> Bool {
        found.elementID == element ?? found.elementID && message.map { found.summary.contains($0) } ?? true
    }
}

extension JSONValue {
    /// Short enough for a message.
    package var excerpt: String {
        let text = compactText
        return text.count > 2_000 ? text.prefix(2_000) + "…" : text
    }
}
