import BPMNModel
import BPMNParsing
import Basics
import Gateway
package import HTTPAPI
import JSON
import ProcessEngine

/// A gate that knows the groups of its users.
package protocol GroupDirectory {
    func unknownGroups(among names: [String], for call: Call) async throws -> Set<String>
}

/// Mistakes in user tasks that only the server can see.
extension Call {
    private static let taskWarningLimit = 50

    /// - Parameter content: a model, or a compiled bundle.
    /// - Parameter tenantID: whose forms the model links; nil if that is not known.
    package func taskWarnings(in content: [UInt8], of file: String, tenantID: String?) async -> [String] {
        guard content.firstRange(of: "userTask".utf8) != nil else { return [] }
        // A large model must not hold up the other connections of this thread.
        let processes = await Task.detached { (try? BPMNParser.parse(content, resourceName: file))?.processes }.value
        var found: [(element: String, message: String)] = []
        for process in processes ?? [] {
            found += (try? await self.unknownGroups(in: process)) ?? []
            found += (try? await self.sharedVariables(in: process, tenantID: tenantID)) ?? []
        }
        return found.prefix(Self.taskWarningLimit).map { "\(file): warning: '\($0.element)': \($0.message)" }
    }

    private func unknownGroups(in process: ProcessModel) async throws -> [(element: String, message: String)] {
        guard let directory = self.backend.gate as? any GroupDirectory else { return [] }
        let named = process.elements.flatMap { element in
            Self.fixedNames(in: element.userTask?.candidateGroups).map { (element: element.id, group: $0) }
        }
        let unknown = try await directory.unknownGroups(among: named.map(\.group), for: self)
        return named.filter { unknown.contains($0.group) }.map {
            let message =
                "There is no group \(Problem.quoted($0.group)), so nobody gets the task through it. Correct the name, "
                + "or have an administrator run 'thalweg groups create'. A directory's group is known once a member "
                + "has logged in."
            return ($0.element, message)
        }
    }

    private static func fixedNames(in expression: ModelExpression?) -> [String] {
        switch expression {
        case nil: return []
        case .literal(let text): return text.split(separator: ",").map { String($0.trimming { $0 == " " }) }
        case .feel(let source):
            let value = try? JSONParser.parse(source)
            return (value?.arrayValue ?? [value ?? .null]).compactMap(\.stringValue)
        }
    }

    /// Fields of two forms that set one variable, although they ask different questions.
    private func sharedVariables(in process: ProcessModel, tenantID: String?) async throws
        -> [(element: String, message: String)]
    {
        var (seen, first) = (Set<String>(), [String: (form: String, label: String)]())
        var found: [(element: String, message: String)] = []
        for element in process.elements {
            guard let form = element.form, case .literal(let id) = form.link.id, seen.count < Self.taskWarningLimit,
                seen.insert(id).inserted
            else { continue }
            var schema = form.embeddedSchema.map { Array($0.utf8) }
            if schema == nil, let tenantID { schema = try await self.latestForm(id, tenantID: tenantID)?.schema }
            for field in Self.doubtfulFields(in: schema.flatMap { try? JSONParser.parse($0) }) {
                let other = first[field.key] ?? (id, field.label)
                first[field.key] = other
                guard other.form != id, other.label != field.label,
                    !element.inputMappings.contains(where: { $0.target[0] == field.key })
                else { continue }
                let message =
                    "\(Problem.quoted(field.label)) in the form \(Problem.quoted(id)) "
                    + "and \(Problem.quoted(other.label)) "
                    + "in \(Problem.quoted(other.form)) share the variable \(Problem.quoted(field.key)), so one shows "
                    + "the other's answer. Give one of them another variable, or both the same label."
                found.append((element.id, message))
            }
        }
        return found
    }

    /// The editable fields whose variable nobody has named, and checkboxes, where a wrong tick is easily missed.
    private static func doubtfulFields(in component: JSONValue?) -> [(key: String, label: String)] {
        guard let node = component?.objectValue, node["path"]?.stringValue?.isEmpty != false else { return [] }
        guard let key = node["key"]?.stringValue, let type = node["type"]?.stringValue else {
            return (node["components"]?.arrayValue ?? []).flatMap(Self.doubtfulFields)
        }
        let isUnnamed = key.hasPrefix(type + "_") && key.dropFirst(type.count + 1).allSatisfy(\.isNumber)
        guard isUnnamed || type == "checkbox", node["readonly"] != .bool(true), node["disabled"] != .bool(true) else {
            return []
        }
        return [(key, (node["label"] ?? node["dateLabel"] ?? node["timeLabel"])?.stringValue ?? "")]
    }

    private func latestForm(_ id: String, tenantID: String) async throws -> DeployedForm? {
        let view = View.resourceVersion
        let filter = SearchFilter.all([
            view.equals("resourceId", .text(id)), view.equals("kind", .text(ResourceKind.form.rawValue)),
            view.equals("tenantId", .text(tenantID)),
            .compare(field: view.position("deletedAt"), .exists, values: [.integer(0)]),
        ])
        let newestFirst = [SearchSort(field: view.position("version"), isDescending: true)]
        let request = SearchRequest(view: view, filter: filter, sort: newestFirst, limit: 1)
        return try await self.seeingAll.page(request).rows.first.map { DeployedForm(DeployedResource($0)) }
    }
}
