import Basics
import HTTPAPI
import ProcessEngine

/// Operations on a whole running process instance.
enum InstanceChangeRoutes {
    /// Instructions of one kind in one request.
    private static let instructionLimit = 1_000
    private static let mappingLimit = 10_000

    static let mappingsShape: Shape = [["sourceElementId targetElementId": .name]]
    static let planShape: Shape = [
        "targetProcessDefinitionKey": .key, "mappingInstructions": mappingsShape, "accept?": [.name],
    ]
    private static let scopedVariablesShape: Shape = [["variables": .variables, "scopeId?": .text]]
    private static let modificationShape: Shape = [
        "activateInstructions?": [
            ["elementId": .name, "variableInstructions?": scopedVariablesShape, "ancestorElementInstanceKey?": .key]
        ],
        "moveInstructions?": [
            [
                "sourceElementInstruction": [
                    "sourceType?": .text, "sourceElementId?": .name, "sourceElementInstanceKey?": .key,
                ],
                "targetElementId": .name, "variableInstructions?": scopedVariablesShape,
                "ancestorScopeInstruction?": [
                    "ancestorScopeType": .words(["direct", "inferred", "sourceParent"]),
                    "ancestorElementInstanceKey?": .key,
                ],
            ]
        ],
        "terminateInstructions?": [["elementInstanceKey?": .key, "elementId?": .name]],
    ]
    /// With `?dryRun=true`.
    private static let forecast = Route.Success.json([
        "dryRun endsProcessInstance": .boolean, "activated terminated warnings": [.text], "migrated": mappingsShape,
        "incidents": [["elementId errorMessage": .text]],
    ])

    static let routes: [Route] = [
        Route(
            .POST,
            "/v2/process-instances/{processInstanceKey}/modification",
            "Activate, move and terminate elements of an instance",
            needs: .oneOf([.modifyInstance]),
            audit: .processInstance.action("MODIFY"),
            takes: modificationShape.and(.operationReference),
            flags: ["dryRun"],
            answers: [.done, forecast],
            handler: modify
        ),
        Route(
            .POST,
            "/v2/process-instances/{processInstanceKey}/migration",
            "Move an instance to another definition",
            needs: .oneOf([.updateInstance]),
            audit: .processInstance.action("MIGRATE"),
            takes: planShape.and(.operationReference),
            flags: ["dryRun"],
            answers: [.done, forecast],
            handler: migrate
        ),
        Route(
            .POST,
            "/v2/process-instances/{processInstanceKey}/suspension",
            "Suspend an instance",
            needs: .oneOf([.suspendInstance]),
            audit: .processInstance.action("SUSPEND"),
            takes: Shape.operationReference,
            flags: SuspensionOptions.parameters,
            handler: suspend
        ),
        Route(
            .POST,
            "/v2/process-instances/{processInstanceKey}/business-id-assignment",
            "Give an instance a business id",
            needs: .oneOf([.updateInstance]),
            audit: .processInstance,
            takes: ["businessId": .name],
            handler: assignBusinessID
        ),
        Route(
            .POST,
            "/v2/process-instances/{processInstanceKey}/resumption",
            "Resume an instance",
            needs: .oneOf([.suspendInstance]),
            audit: .processInstance.action("RESUME"),
            takes: Shape.operationReference
        ) {
            try await perform($0) { .resumeInstance($0) }
        },
    ]

    @Sendable
    private static func suspend(_ call: Call) async throws -> Response {
        let options = try SuspensionOptions(call)
        return try await Self.perform(call) {
            .suspendInstance($0, includesCalled: options.includesCalled, keepsSignals: options.keepsSignals)
        }
    }

    @Sendable
    private static func assignBusinessID(_ call: Call) async throws -> Response {
        let key = try call.key("processInstanceKey")
        guard let businessID = try call.object().businessID() else {
            throw Problem.invalid("'businessId' is required, and must be a string")
        }
        return try await call.perform(.assignBusinessID(businessID, to: key))
    }

    /// A command that needs nothing but the instance.
    private static func perform(_ call: Call, _ command: (Key) -> Command) async throws -> Response {
        let key = try call.key("processInstanceKey")
        try call.object(isRequired: false).checkOperationReference()
        return try await call.perform(command(key))
    }

    // MARK: Modification

    @Sendable
    private static func modify(_ call: Call) async throws -> Response {
        let key = try call.key("processInstanceKey")
        let body = try call.object()
        try body.checkOperationReference()
        let activations = try body.objects("activateInstructions", limit: Self.instructionLimit)
        let moves = try body.objects("moveInstructions", limit: Self.instructionLimit)
        let terminations = try body.objects("terminateInstructions", limit: Self.instructionLimit)
        let modification = Command.ModifyInstance(
            activate: try (activations ?? []).map { instruction in
                ActivateInstruction(
                    try instruction.requiredString("elementId"),
                    ancestorKey: try Self.ancestorKey(instruction),
                    variables: try Self.variables(instruction)
                )
            },
            move: try (moves ?? []).map { try Self.move($0) },
            terminate: try (terminations ?? []).map {
                try Self.selection($0, key: "elementInstanceKey", id: "elementId")
            }
        )
        if try call.isDryRun() { return try await call.rehearse(.init(key, modification)) }
        return try await call.perform(.modifyInstance(key, modification))
    }

    private static func move(_ instruction: RequestObject) throws(Problem) -> MoveInstruction {
        let source = try instruction.requiredObject("sourceElementInstruction")
        return MoveInstruction(
            try Self.selection(source, key: "sourceElementInstanceKey", id: "sourceElementId"),
            to: try instruction.requiredString("targetElementId"),
            ancestor: try Self.ancestor(instruction),
            variables: try Self.variables(instruction)
        )
    }

    /// Exactly one of the two properties must be set.
    private static func selection(_ object: RequestObject, key: String, id: String) throws(Problem) -> ElementSelection
    {
        let found = try object.key(key)
        guard object.has(id) != (found != nil) else {
            throw .invalid("Give either '\(key)' or '\(id)'. The request has " + (found == nil ? "neither" : "both"))
        }
        if let found { return .instance(found) }
        return .element(try object.requiredString(id))
    }

    private static func ancestor(_ instruction: RequestObject) throws(Problem) -> AncestorSelection {
        let scope = try instruction.object("ancestorScopeInstruction")
        guard let scope else { return .onlyOne }
        let type = try scope.requiredString("ancestorScopeType")
        switch ["direct", "inferred", "sourceParent"].word(matching: type) ?? type {
        case "direct": return try Self.ancestorKey(scope).map { AncestorSelection.instance($0) } ?? .onlyOne
        case "inferred": return .inferred
        case "sourceParent": return .sourceParent
        case let other:
            throw .invalid(
                "'ancestorScopeType' must be 'direct', 'inferred' or 'sourceParent', not "
                    + Problem.quoted(other)
            )
        }
    }

    /// Clients write -1 for none.
    private static func ancestorKey(_ object: RequestObject) throws(Problem) -> Key? {
        let key = try object.key("ancestorElementInstanceKey")
        return key == Key(-1) ? nil : key
    }

    private static func variables(_ instruction: RequestObject) throws(Problem) -> [ScopedVariables] {
        let instructions = try instruction.objects("variableInstructions", limit: Self.instructionLimit)
        var all: [ScopedVariables] = []
        for object in instructions ?? [] {
            let scope = try object.string("scopeId").flatMap { $0.isEmpty ? nil : $0 }
            all.append(ScopedVariables(try object.variables(isRequired: true), scopeID: scope))
        }
        return all
    }

    // MARK: Migration

    @Sendable
    private static func migrate(_ call: Call) async throws -> Response {
        let key = try call.key("processInstanceKey")
        let body = try call.object()
        try body.checkOperationReference()
        guard let definition = try body.key("targetProcessDefinitionKey") else {
            throw Problem.invalid("'targetProcessDefinitionKey' is required")
        }
        let mappings = try body.objects("mappingInstructions", limit: Self.mappingLimit)
        guard let mappings else {
            throw Problem.invalid("'mappingInstructions' is required, and must be an array of objects")
        }
        let instructions = try mappings.map {
            MappingInstruction(try $0.requiredString("sourceElementId"), to: try $0.requiredString("targetElementId"))
        }
        let accepted = try Self.accepted(in: body, call)
        if try call.isDryRun() {
            let migration = Command.CreateBatchOperation(
                .migrate,
                definitionKey: definition,
                mappings: instructions,
                accepted: accepted
            )
            return try await call.rehearse(.init(key, migration))
        }
        return try await call.perform(.migrateInstance(key, to: definition, instructions, accepting: accepted))
    }

    /// A plan with `accept`, which Camunda's clients do not send, is checked like any other change.
    static func accepted(in plan: RequestObject, _ call: Call) throws -> String? {
        plan.has("accept") ? try call.accepted(in: plan) ?? "" : nil
    }
}

extension SuspensionOptions {
    /// Their names in a query.
    static let parameters = ["includeCalled", "keepSignals"]

    init(_ call: Call) throws {
        self.init(
            includesCalled: try call.flag("includeCalled", default: false),
            keepsSignals: try call.flag("keepSignals", default: false)
        )
    }
}
