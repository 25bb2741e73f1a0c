import Basics
import Gateway
import HTTPAPI
import JSON
import ProcessEngine

enum ElementInstanceRoutes {
    static let adHocShape: Shape = [["elementId": .name, "variables?": .variables]]

    static let routes: [Route] = [
        Route.search("/v2/element-instances/search", .elementInstance, needs: .login, audit: .processInstance),
        Route.row(
            "/v2/element-instances/{elementInstanceKey}",
            .elementInstance,
            needs: .login,
            audit: .processInstance
        ),
        Route(
            .PUT,
            "/v2/element-instances/{elementInstanceKey}/variables",
            "Set variables of an element or process instance",
            needs: .oneOf([.updateInstance]),
            audit: .variable,
            takes: Shape.operationReference.and(["variables": .variables, "local?": .boolean, "basedOn?": .variables]),
            flags: ["withKey"],
            answers: [.done, .json(["key": .key])],
            note: "With `basedOn`, 409 unless each variable that it names has that `value`, or null if it is new",
            handler: setVariables
        ),
        Route(
            .POST,
            "/v2/element-instances/{elementInstanceKey}/incidents/search",
            "Search incidents inside an element instance",
            needs: .login,
            audit: .processInstance,
            takes: .search(.of(.incident)),
            gives: .page(.incident),
            handler: searchIncidents
        ),
        Route(
            .POST,
            "/v2/element-instances/ad-hoc-activities/{adHocSubProcessInstanceKey}/activation",
            "Activate elements of an ad-hoc sub-process",
            needs: .oneOf([.updateInstance]),
            audit: .processInstance,
            takes: ["elements": adHocShape, "cancelRemainingInstances?": .boolean],
            handler: activateAdHoc
        ),
    ]

    private static let activationLimit = 1_000

    /// The elements to activate in an ad-hoc sub-process.
    static func adHocElements(
        _ object: RequestObject,
        _ name: String
    ) throws -> [Command.ActivateAdHocElements.Element] {
        let found = try object.objects(name, limit: activationLimit) ?? []
        return try found.map {
            Command.ActivateAdHocElements.Element(
                elementID: try $0.requiredString("elementId"),
                variables: try $0.variables()
            )
        }
    }

    /// Activates elements of an ad-hoc sub-process.
    @Sendable
    private static func activateAdHoc(_ call: Call) async throws -> Response {
        let key = try call.key("adHocSubProcessInstanceKey")
        let body = try call.object()
        let elements = try adHocElements(body, "elements")
        guard !elements.isEmpty else {
            throw Problem.invalid("'elements' is required, and must be an array of objects")
        }
        let cancels = try body.bool("cancelRemainingInstances") ?? false
        return try await call.perform(
            .activateAdHocElements(.init(key: key, elements: elements, cancelsRemaining: cancels))
        )
    }

    @Sendable
    private static func setVariables(_ call: Call) async throws -> Response {
        let key = try call.key("elementInstanceKey")
        let body = try call.object()
        try body.checkOperationReference()
        let hasKey = try call.flag("withKey", default: false)
        let command = Command.setVariables(
            scope: key,
            variables: try body.variables(isRequired: true),
            isLocal: try body.bool("local") ?? false,
            wantsKey: hasKey,
            basedOn: try seenValues(body)
        )
        guard hasKey else { return try await call.perform(command) }
        // The audit entry is about the element instance, not the new key.
        var unnoted = call
        unnoted.note = nil
        let made = if case .made(let made, _) = try await unnoted.submit(command) { made } else { key }
        return .json(JSONValue(members: ["key": .string(made.description)]))
    }

    private static func seenValues(_ body: RequestObject) throws -> VariableDocument {
        let entries = try body.namedValues("basedOn", isRequired: false).map { name, json -> VariableDocument.Entry in
            let value = try? JSONParser.parse(json)
            let text = value?.stringValue ?? ""
            guard !text.isEmpty || value?.isNull == true else {
                throw Problem.invalid(
                    "\(Problem.quoted(name)) in 'basedOn' must be the variable's 'value', which is JSON in a string, "
                        + "or null for a new variable"
                )
            }
            return VariableDocument.Entry(name: name, value: Array(text.utf8))
        }
        return VariableDocument(entries)
    }

    /// Incidents of the element, its children and the instances that they called.
    @Sendable
    private static func searchIncidents(_ call: Call) async throws -> Response {
        let key = try call.key("elementInstanceKey")
        let row = try await call.existingRow(.elementInstance, key)
        let root = row.values[View.elementInstance.position("rootProcessInstanceKey")]
        return try await call.search(.incident, within: .incidents(inside: key, root: root))
    }
}
