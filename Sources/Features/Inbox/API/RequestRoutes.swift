import BPMNModel
import Basics
import Gateway
import HTTPAPI
import JSON
import ProcessEngine
import ProcessesFeature

/// One request, for whoever has started it. Of its variables, they see only what they have entered themselves.
enum RequestRoutes {
    private static let path = "/thalweg/v1/inbox/requests/{processInstanceKey}"
    private static let stepLimit = 200
    private static let stepTypes = [
        "USER_TASK", "SERVICE_TASK", "SEND_TASK", "RECEIVE_TASK", "MANUAL_TASK", "BUSINESS_RULE_TASK",
        "INTERMEDIATE_CATCH_EVENT",
    ]

    static let routes: [Route] = [
        Route(
            .GET,
            path,
            "Get the values and steps of a request that the caller has started",
            needs: .login,
            audit: .processInstance,
            gives: ShownRequest.shape,
            note: "`components`, or else `variables`, are what the caller has entered in the inbox. "
                + "`steps` has the latest \(stepLimit). `reason` is the comment of a rejection",
            handler: show
        ),
        Route(
            .POST,
            path + "/withdrawal",
            "Withdraw a request that the caller has started",
            needs: .oneOf([.createInstance]),
            audit: .processInstance.action("CANCEL"),
            note: "409 unless it awaits an approval"
        ) { call in
            let key = try call.key("processInstanceKey")
            _ = try await ownRow(key, call)
            return try await call.perform(Command(WithdrawRequest(key)))
        },
    ]

    private static func ownRow(_ key: Key, _ call: Call) async throws -> ViewRow {
        let view = View.processInstance
        let filter = SearchFilter.all([view.equals("processInstanceKey", .key(key)), OwnRequestsRoute.own(call)])
        let row = try await call.seeingAll.existingRow(view, key)
        guard call.access?.belongs(to: row.text("tenantId", of: view)) ?? true else { throw Problem.noRow(view, key) }
        guard try await !call.seeingAll.page(SearchRequest(view: view, filter: filter, limit: 1)).rows.isEmpty else {
            throw Problem.forbidden("Only whoever has started instance \(key) can follow it as a request")
        }
        return row
    }

    @Sendable
    private static func show(_ call: Call) async throws -> Response {
        let (view, key, all) = (View.processInstance, try call.key("processInstanceKey"), call.seeingAll)
        let row = try await ownRow(key, call)
        let called = SearchRequest(view: view, filter: view.equals("rootProcessInstanceKey", .key(key)), limit: 250)
        let instances = try await [.key(key)] + all.page(called).rows.map { $0.values[0] }
        let tasks = try await newest(.userTask, of: instances, [], all)
        let results = try await TaskResult.all(of: tasks, all)
        let types = SearchFilter.compare(
            field: View.elementInstance.position("type"),
            .in,
            values: stepTypes.map { .text($0) }
        )
        var shown = ShownRequest()
        for element in try await newest(.elementInstance, of: instances, [types], all).reversed() {
            let task = tasks.first { $0.values[View.userTask.position("elementInstanceKey")] == element.values[0] }
            var step = Self.step(element, task: task)
            if let task, let result = results[task.values[0]], let approved = result.variables?["approved"]?.boolValue,
                try await isTrue(of: task, call, { $0.isApproval($1) })
            {
                (step.state, step.completedBy) = (approved ? "APPROVED" : "REJECTED", result.personName)
                // A later approval may have overruled it.
                shown.reason = approved ? nil : result.variables?["comment"]?.stringValue
            }
            shown.steps.append(step)
        }
        if let ending = try await OwnRequestsRoute.endings(of: [row], all)[row.values[0]], ending.word == "REJECTED" {
            shown.reason = ending.message
        }
        let start = try await TaskResult.starts(of: [row], all)[row.values[0]]
        (shown.components, shown.variables) = (start?.components, start?.submittedVariables)
        if row.text("state", of: view) == "ACTIVE",
            call.access?.allows(.createInstance, on: row.text("processDefinitionId", of: view)) == true
        {
            for task in tasks where task.text("state", of: .userTask) == "CREATED" && !shown.mayWithdraw {
                shown.mayWithdraw = try await isTrue(of: task, call) { $0.allowsWithdrawal(at: $1) }
            }
        }
        return .message(shown)
    }

    private static func newest(_ view: View, of instances: [ViewValue], _ filters: [SearchFilter], _ call: Call)
        async throws -> [ViewRow]
    {
        let among = SearchFilter.compare(field: view.position("processInstanceKey"), .in, values: instances)
        let sort = [SearchSort(field: 0, isDescending: true)]
        return try await call.page(
            SearchRequest(view: view, filter: .all([among] + filters), sort: sort, limit: stepLimit)
        ).rows
    }

    private static func step(_ element: ViewRow, task: ViewRow?) -> RequestStep {
        let view = View.elementInstance
        let name = element.text("elementName", of: view)
        // A rejection completes its task, and terminates its element.
        let isAnswered = task?.text("state", of: .userTask) == "COMPLETED"
        return RequestStep(
            name: name.isEmpty ? element.text("elementId", of: view) : name,
            state: isAnswered ? "COMPLETED" : element.text("state", of: view),
            date: element.integer("endDate", of: view) ?? element.integer("startDate", of: view) ?? 0
        )
    }

    private static func isTrue(of task: ViewRow, _ call: Call, _ test: (ProcessModel, Int) -> Bool) async throws -> Bool
    {
        let definition = Key(task.integer("processDefinitionKey", of: .userTask) ?? 0)
        guard
            let model = try await call.model(
                ofDefinition: definition,
                id: task.text("processDefinitionId", of: .userTask)
            ),
            let index = model.index(of: task.text("elementId", of: .userTask))
        else { return false }
        return test(model, index)
    }
}
