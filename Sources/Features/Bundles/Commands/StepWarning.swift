import CommandLineClient
import JSON

/// A job's report that data may be missing although it has succeeded.
struct StepWarning: Hashable {
    /// How `Attempt.warn` begins a line.
    private static let mark = "Warning: "

    let elementID: String
    let message: String
    /// By which a step accepts it. Runners of earlier releases give none.
    let name: String?

    /// - Parameter line: the message, and the name in brackets.
    init(elementID: String, line: Substring) {
        self.elementID = elementID
        let last = line.split(separator: " ").last ?? ""
        let isNamed = line.hasSuffix(" " + last) && last.hasPrefix("[") && last.hasSuffix("]")
        self.name = isNamed ? String(last.dropFirst().dropLast()) : nil
        self.message = String(line.dropLast(isNamed ? last.count + 1 : 0))
    }

    var json: JSONValue {
        JSONFields(texts: ["elementId": self.elementID, "name": self.name, "message": self.message]).value
    }

    var line: String { "\(self.elementID): \(self.message)" + (self.name.map { " [\($0)]" } ?? "") }

    /// The warnings about a run's own expressions. The server keeps them with the failed ones, which have no name.
    static func among(_ failedExpressions: [JSONValue]) -> [StepWarning] {
        failedExpressions.compactMap { item in
            let place = item.text("expression").isEmpty ? "" : "In '\(item.text("expression"))': "
            let warning = StepWarning(elementID: item.text("elementId"), line: (place + item.text("reason"))[...])
            return warning.name == nil ? nil : warning
        }
    }

    /// The first ones of a run, each once. They are taken from the logs, because a step without an id keeps no result.
    static func all(ofRun key: String, _ connection: ServerConnection) async throws -> [StepWarning] {
        var search = SearchRequest(collection: "/job-logs", subject: "the warnings of run \(key)", sortField: "logKey")
        search.root = APIRequest.ownRoot
        search.filter = JSONFields(texts: ["rootProcessInstanceKey": key, "stream": "NOTE"])
        search.filter["text"] = JSONValue(members: ["$like": .string("*\(Self.mark)*")])
        let items: [JSONValue]
        do {
            items = try SearchPage(try await connection.send(search.page(limit: 100))).items
        } catch let failure as ClientFailure {
            // The run has ended, and its outcome decides the exit code.
            Console.note("warning: cannot read the warnings of the run's steps: \(failure.message)")
            return []
        }
        var warnings: [StepWarning] = []
        var seen: Set<StepWarning> = []
        for item in items {
            for line in item.text("text").split(whereSeparator: \.isNewline) where line.hasPrefix(Self.mark) {
                let warning = StepWarning(elementID: item.text("elementId"), line: line.dropFirst(Self.mark.count))
                if seen.insert(warning).inserted { warnings.append(warning) }
            }
        }
        return warnings
    }
}
