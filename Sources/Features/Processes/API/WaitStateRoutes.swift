import Basics
import Gateway
import HTTPAPI
import JSON
import ProcessEngine

/// What element instances wait for: jobs, user tasks, messages, signals, timers and conditions. The wait state of a
/// boundary event or event sub-process belongs to its host element instance.
enum WaitStateRoutes {
    private static let typeShape = Shape.words(["JOB", "USER_TASK", "MESSAGE", "SIGNAL", "TIMER", "CONDITION"])

    static let routes: [Route] = [
        Route(
            .POST,
            "/v2/element-instances/wait-states/search",
            "Search what element instances wait for",
            needs: .login,
            audit: .processInstance,
            takes: .search(
                .waitState,
                filter: Shape.filter(.waitState).and([
                    "waitStateType?": .anyOf([
                        typeShape, ["$eq? $neq?": typeShape, "$in? $notIn?": [typeShape], "$exists?": .boolean],
                    ])
                ])
            ),
            gives: .page(of: [
                "rootProcessInstanceKey processInstanceKey elementInstanceKey": .key,
                "elementId elementType bpmnProcessId tenantId": .text,
                "details": Shape([("waitStateType", typeShape)]).open,
            ]),
            handler: search
        ),
        Route(
            .GET,
            "/v2/process-instances/{processInstanceKey}/statistics/wait-states",
            "Count the elements of an instance that wait",
            needs: .login,
            audit: .processInstance,
            gives: ["items": [["elementId": .text, "waitingCount": .integer]]],
            handler: statistics
        ),
    ]

    /// The number of element instances whose wait states are fetched together.
    private static let pageSize = 1_000
    /// The same limit in bytes of their rows, for a search. It excludes the rows of their wait states.
    private static let partBytes = 256 << 10

    /// One kind of wait state, and the view that holds it.
    private struct Kind {
        var word: String
        var view: View
        /// The field with the wait's end time; nil if the row is deleted when the wait ends.
        var end: String?
        /// Each property's name, its field, and its JSON type if that differs from the field's.
        var details: [(name: String, field: String, type: ViewFieldType?)]

        /// The filters that match a row while the wait lasts.
        var isOpen: [SearchFilter] {
            self.end.map { [.compare(field: self.view.position($0), .exists, values: [.integer(0)])] } ?? []
        }
    }

    private static let kinds = [
        Kind(
            word: "JOB",
            view: .job,
            end: "endTime",
            details: [
                ("jobKey", "jobKey", nil), ("jobType", "type", nil), ("jobKind", "kind", nil),
                ("listenerEventType", "listenerEventType", nil), ("retries", "retries", nil),
            ]
        ),
        Kind(
            word: "USER_TASK",
            view: .userTask,
            end: "completionDate",
            details: [("taskKey", "userTaskKey", nil), ("dueDate", "dueDate", nil)]
        ),
        Kind(
            word: "MESSAGE",
            view: .messageSubscription,
            details: [("messageName", "messageName", nil), ("correlationKey", "correlationKey", nil)]
        ),
        Kind(word: "SIGNAL", view: .signalSubscription, details: [("signalName", "signalName", nil)]),
        // In milliseconds, as Camunda 8 documents it for this operation alone.
        Kind(
            word: "TIMER",
            view: .timer,
            details: [("dueDate", "dueAt", .integer), ("repetitions", "repetitions", nil)]
        ),
        Kind(
            word: "CONDITION",
            view: .conditionSubscription,
            details: [("expression", "condition", nil), ("events", "variableEvents", nil)]
        ),
    ]

    private struct WaitState {
        var kind: Kind
        var row: ViewRow
    }

    /// Paging is by element instance, and each may have several wait states or none.
    @Sendable
    private static func search(_ call: Call) async throws -> Response {
        let state = View.elementInstance.position("state")
        let body = try call.jsonBody()
        let all = Self.kinds.map(\.word)
        let words = try SearchTranslator.words(all, passing: "waitStateType", in: body, schema: .waitState)
        let kinds = Self.kinds.filter { words.contains($0.word) }
        var within = SearchFilter.compare(field: state, .equal, values: [.text("ACTIVE")])
        if words != all { within = .all([within, .any(kinds.map { .related($0.view, .all($0.isOpen)) })]) }
        let request = try SearchTranslator.request(body, schema: .waitState, within: within)
        return try await call.answer(request, partBytes: Self.partBytes) { elements, writer in
            let states = try await Self.waitStates(kinds, of: elements, call)
            for element in elements {
                for state in states[element.values[0]] ?? [] { Self.write(state, of: element, to: &writer) }
            }
        }
    }

    /// How many instances of each element wait for something.
    @Sendable
    private static func statistics(_ call: Call) async throws -> Response {
        let key = try call.key("processInstanceKey")
        _ = try await call.existingRow(.processInstance, key)
        let view = View.elementInstance
        let filter = SearchFilter.all([
            .compare(field: view.position("processInstanceKey"), .equal, values: [.key(key)]),
            .compare(field: view.position("state"), .equal, values: [.text("ACTIVE")]),
        ])
        var counts: [(elementID: ViewValue, count: Int)] = []
        try await call.forEachPage(of: view, filter, pageSize: Self.pageSize) { page in
            let states = try await Self.waitStates(Self.kinds, of: page, call)
            for element in page where states[element.values[0]] != nil {
                let id = element.values[view.position("elementId")]
                if let place = counts.firstIndex(where: { $0.elementID == id }) {
                    counts[place].count += 1
                } else {
                    counts.append((id, 1))
                }
            }
        }
        var writer = JSONWriter()
        writer.beginObject()
        writer.objects("items", counts) { writer, entry in
            let (id, count) = entry
            writer.key("elementId")
            RowWriter.write(id, .string, to: &writer)
            writer.member("waitingCount", count)
        }
        writer.endObject()
        return try .json(writer).answering(call)
    }

    /// By the key of the element instance.
    private static func waitStates(
        _ kinds: [Kind],
        of elements: [ViewRow],
        _ call: Call
    ) async throws -> [ViewValue: [WaitState]] {
        guard !elements.isEmpty else { return [:] }
        let instanceField = View.elementInstance.position("processInstanceKey")
        let instances = Array(Set(elements.map { $0.values[instanceField] }))
        let keys = elements.map { $0.values[0] }
        var states: [ViewValue: [WaitState]] = [:]
        for kind in kinds {
            let elementField = kind.view.position("elementInstanceKey")
            let conditions: [SearchFilter] = [
                .compare(field: kind.view.position("processInstanceKey"), .in, values: instances),
                .compare(field: elementField, .in, values: keys),
            ]
            try await call.forEachRow(of: kind.view, .all(conditions + kind.isOpen)) { row in
                states[row.values[elementField], default: []].append(WaitState(kind: kind, row: row))
            }
        }
        return states
    }

    private static func write(_ state: WaitState, of element: ViewRow, to writer: inout JSONWriter) {
        func write(_ name: String, _ row: ViewRow, _ field: String, _ view: View, _ type: ViewFieldType? = nil) {
            let position = view.position(field)
            writer.key(name)
            RowWriter.write(row.values[position], type ?? view.fields[position].type, to: &writer)
        }
        writer.beginObject()
        for (name, field) in [
            ("rootProcessInstanceKey", "rootProcessInstanceKey"), ("processInstanceKey", "processInstanceKey"),
            ("elementInstanceKey", "elementInstanceKey"), ("elementId", "elementId"), ("elementType", "type"),
            ("bpmnProcessId", "processDefinitionId"), ("tenantId", "tenantId"),
        ] {
            write(name, element, field, .elementInstance)
        }
        writer.key("details")
        writer.beginObject()
        writer.member("waitStateType", state.kind.word)
        for (name, field, type) in state.kind.details { write(name, state.row, field, state.kind.view, type) }
        writer.endObject()
        writer.endObject()
    }
}

extension SearchSchema {
    /// Waiting element instances. Their type field has a different name in this API.
    static let waitState: SearchSchema = {
        let names = [
            ("elementInstanceKey", "elementInstanceKey"), ("processInstanceKey", "processInstanceKey"),
            ("rootProcessInstanceKey", "rootProcessInstanceKey"), ("elementId", "elementId"), ("elementType", "type"),
        ]
        let view = View.elementInstance
        let fields = names.map { (name: $0.0, position: view.position($0.1)) }
        var filters: [(name: String, rule: Rule)] = []
        for (name, position) in fields {
            let words = view.fields[position].documentedWords
            filters.append((name, words.map { .words(position, $0) } ?? .field(position)))
        }
        filters.append(("waitStateType", .ofRoute))
        var sorts: [(name: String, field: Int?)] = []
        for (name, position) in fields.dropLast() { sorts.append((name, position)) }
        return SearchSchema(view: view, filters: filters, sorts: sorts)
    }()
}
