import JobSchema

/// Bounds on a bundle, so that a hostile file costs neither time nor memory.
enum BundleLimits {
    static let fileBytes = 256 << 10
    /// Keys and values.
    static let nodes = 20_000
    static let depth = 40
    static let steps = 500
    static let inputs = 100
    /// Findings that are kept; further ones are only counted.
    static let findings = 100
    static let attempts: Int64 = 1_000_000
}

/// What a step does: the key that says it, and the keys that go with it.
struct Action: Sendable {
    var field: Field
    var companions: [Field]

    var name: String { self.field.name }
    var fields: [Field] { Vocabulary.everyStep + [self.field] + self.companions }
}

/// The keys of a bundle (docs/reference/bundles.md).
struct Vocabulary: Sendable {
    let jobs: [JobDeclaration]
    let actions: [Action]
    /// The keys that say how a loop reads the rows of a file: the arguments of the file job's action `rows`.
    let rowOptions: [JobArgument]

    init(jobs: [JobDeclaration]) {
        self.jobs = jobs
        self.rowOptions = jobs.first { $0.name == "file" }?.arguments.filter { $0.actions == ["rows"] } ?? []
        self.actions = jobs.map { Self.action($0) } + Self.workActions + Self.flowActions(self.rowOptions)
    }

    /// The actions among the keys of a step. It is well-formed if that is one.
    func actions(in step: YAMLNode) -> [Action] {
        let found = self.actions.filter { step[$0.name] != nil }
        if found.isEmpty { return (step.entries ?? []).map(\.name).filter(self.isOfPlugin).map(Self.pluginAction) }
        // Beside another action, `steps` is its companion or a fault of its own.
        return found.count > 1 ? found.filter { $0.name != "steps" } : found
    }

    /// Whether a key is like `acme.hello`. No plug-in is named after a built-in job, so `file.copy` stays an error.
    func isOfPlugin(_ key: String) -> Bool {
        PluginManifest.id(in: key).map { id in !self.jobs.contains { $0.name == id } } ?? false
    }

    static let bundle = Shape.object([
        Field("name", .pattern(.bundleName), "The id of the process that the bundle becomes.").required,
        Field("title", .text, "What people see instead of the name."),
        Field("description", .text, "What it is for."),
        Field("timeZone", .text, "The zone of today() and now(), and of formatted times, like Europe/Berlin."),
        Field("strict", .boolean, "With false, the bundle accepts every name that `accept` can have."), Self.accept,
        Field("inputs", .map(keys: .variable, Self.input), "What a run is started with."),
        Field("sensitive", .list(.text), "The inputs and results that are shown to nobody, like login.body.token."),
        Field("subject", .anything, "Whom a run is about, like =customer.email, so that `thalweg erase` finds it."),
        Field("defaults", .object([Self.retry, Self.timeout]), "For each job that does not say it itself."),
        Field("steps", .steps, "What is done, in order.").required,
        Field("outputs", .map(keys: nil, .anything), "What a caller gets."),
        Self.timeout, Self.onError, Self.finally,
    ])

    static let everyStep = [
        Field("id", .pattern(.variable), "The name under which later steps find the result."),
        Field("title", .text, "What people see instead of the id."),
        Field("if", .text, "A FEEL condition. The step is left out unless it holds."),
        Field("else", .steps, "What is done instead if the condition does not hold."), Self.accept,
    ]

    private static func action(_ job: JobDeclaration) -> Action { Self.action(ofJob: job.field) }

    static func pluginAction(_ name: String) -> Action {
        Self.action(ofJob: Field(name, .anything, "The arguments of a plug-in's job."))
    }

    private static func action(ofJob field: Field) -> Action {
        let runner = Field("runner", .pattern(.label), "Only runners with this label take the job.")
        return Action(field: field, companions: [runner, Self.retry] + Self.guards)
    }

    private static let workActions = [
        Action(
            field: Field("job", .text, "A job of this type, for a worker of your own."),
            companions: [
                Self.with, Field("headers", .map(keys: nil, .text), "Fixed texts for the worker."), Self.retry,
            ]
                + Self.guards
        ),
        Action(
            field: Field("service", .either([.text, Self.service]), "Calls the best provider of this service."),
            companions: [Self.with, Self.retry] + Self.guards
        ),
        Action(
            field: Field("call", .text, "Runs this bundle or process, and waits for its end."),
            companions: [Self.with] + Self.guards
        ),
        Action(
            field: Field(
                "decide",
                Self.decision,
                "Evaluates a DMN decision, and keeps its result under the step's id."
            ),
            companions: []
        ),
        Action(field: Field("set", .anything, "Computes a value, and keeps it under the step's id."), companions: []),
        Action(
            field: Field("wait", .either([.computed(.duration), Self.awaited]), "Waits for a time or a message."),
            companions: [Self.timeout, Self.onError, Self.finally]
        ),
        Action(
            field: Field("approval", Self.approval, "Waits until a person approves. A refusal is the error REJECTED."),
            companions: [Self.with] + Self.guards
        ),
        Action(
            field: Field("fail", .either([.computed(.pattern(.code)), Self.error]), "Fails with this error."),
            companions: []
        ),
    ]

    private static func flowActions(_ rowOptions: [JobArgument]) -> [Action] {
        [
            Action(field: Field("steps", .steps, "Steps in order."), companions: Self.guards),
            Action(field: Field("parallel", .steps, "Steps at the same time. Waits for all."), companions: Self.guards),
            Action(
                field: Field("race", .steps, "Steps at the same time. The first to end cancels the others."),
                companions: Self.guards
            ),
            Action(
                field: Field(
                    "each",
                    .either([.text, .list(.anything), Self.source(rowOptions)]),
                    "Does the steps for each item of a list, each row of a file or query, or each file of a folder."
                ),
                companions: [
                    Field("steps", .steps, "Steps in order.").required,
                    Field("as", .pattern(.variable), "The name of the item. Default: item."),
                    Field("concurrency", .integer(1...10_000), "How many items are worked on at once. Default: 1."),
                    Field("collect", .anything, "What each item adds to the step's result, which is a list."),
                ] + Self.guards
            ),
        ]
    }

    private static func source(_ rowOptions: [JobArgument]) -> Shape {
        .object(
            [
                Field("rowsOf", .text, "The path of a file with rows.", group: "source"),
                Field("filesIn", .text, "The path of a folder.", group: "source"),
                Field("query", .text, "A query for the database of connection.", group: "source"),
                Field("connection", .text, "With query: the database."),
                Field("parameters", .anything, "With query: the values of the parameters, which it writes as :name."),
                Field("pattern", .text, "With filesIn: only names like this."),
                Field("runner", .pattern(.label), "Only runners with this label read it."), Self.retry,
                Field("timeout", .duration, "Of one attempt to read it."),
            ]
                + rowOptions.map { Field($0.name, .anything, "With rowsOf. " + $0.summary) }
        )
    }

    private static let guards = [
        Self.timeout, Self.onError, Self.finally,
        Field("undo", .steps, "What takes this step back if something fails after it."),
    ]

    private static let accept = Field(
        "accept",
        .list(.pattern(.accepted)),
        "The doubts that are expected here and in the steps inside, like paging or missing-field:note."
    )

    private static let timeout = Field("timeout", .duration, "For a job: of one attempt. For all else: in all.")
    private static let finally = Field("finally", .steps, "What is done afterwards, also after an error.")
    private static let with = Field("with", .map(keys: .variable, .anything), "The variables that are handed over.")

    private static let onError = Field(
        "onError",
        .either([
            .steps,
            .object([
                Field("codes", .list(.pattern(.code)), "Only these errors are handled. Default: all."),
                Field("steps", .steps, "Steps in order.").required,
            ]),
        ]),
        "What is done after an error. The run then goes on."
    )

    private static let retry = Field(
        "retry",
        .either([
            .integer(1...BundleLimits.attempts),
            .object([
                Field("attempts", .integer(1...BundleLimits.attempts), "With the first one. Default: 3."),
                Field("delay", .duration, "The wait after the first failure. Default: 1s."),
                Field("factor", .number(1...100), "Each wait is so many times the one before. Default: 2."),
                Field("maxDelay", .duration, "The longest wait. Default: 5m."),
                Field("maxDuration", .duration, "No attempt is offered later than this after the step began."),
                Field("jitter", .number(0...1), "The share of a wait that chance may take off. Default: 0.2."),
                Field("retryOn", .list(.pattern(.codePattern)), "Only these errors are tried again."),
                Field("neverOn", .list(.pattern(.codePattern)), "These errors are not tried again."),
            ]),
        ]),
        "How often a job is attempted, and when. Default: once."
    )

    private static let input: Shape = {
        let type = Shape.pattern(.inputType)
        let fields = [
            Field("type", type, "\(InputType.listed), or a deployed data type. Default: any."),
            Field("description", .text, "What it is for."),
            Field("default", .anything, "Its value if none is given."),
            Field("required", .boolean, "Default: true, unless it has a default."),
            Field("values", .list(.anything), "All values that it may have."),
            Field("sensitive", .boolean, "With true, it is shown to nobody."),
        ]
        return .either([type, .object(fields)])
    }()

    private static let awaited = Shape.object([
        Field("until", .text, "A date and time with its offset.", group: "what"),
        Field("message", .text, "The name of the message.", group: "what"),
        Field("correlationKey", .text, "What tells the message for this run from others."),
    ])

    private static let approval = Shape.object([
        Field("assignee", .text, "The user who gets the task."),
        Field("users", .either([.text, .list(.text)]), "Users who may take it."),
        Field("groups", .either([.text, .list(.text)]), "Groups whose members may take it."),
        Field("roles", .either([.text, .list(.text)]), "Roles whose members may take it."),
        Field("excludeRequester", .boolean, "Whether whoever started the run is kept from answering."),
        Field(
            "excludeApprovers",
            .either([.text, .list(.text)]),
            "Ids of approvals whose approvers may not answer, or '*' for all."
        ),
        Field("form", .text, "The id of a deployed form. It must have a field with the key 'approved'."),
        Field("instructions", .text, "What the inbox shows above the form: a fixed text in Markdown."),
    ])

    private static let service = Shape.object([
        Field("name", .text, "What the deployed descriptions offer.").required,
        Field("rule", .text, "FEEL over 'services' and the variables of 'with', or text for the broker."),
        Field("decision", .text, "The id of a decision that chooses, instead of a rule."),
        Field("broker", .text, "The name of a replacement broker."),
        Field("deadline", .duration, "How long each provider may take before the next is called."),
        Field("max", .integer(1...100), "How many providers are tried. Default: 5."),
        Field(
            "failover",
            .list(.words(["invalidAnswer", "incident"])),
            "What else makes the next provider take over, once the work of the first is undone."
        ),
    ])

    private static let decision = Shape.object([
        Field("decision", .text, "The id of a deployed decision. Its latest version is used.").required, Self.with,
    ])

    private static let error = Shape.object([
        Field("code", .computed(.pattern(.code)), "What error branches tell it by.").required,
        Field("message", .text, "What people read."),
        Field("end", .boolean, "If nothing handles the error, the run ends as failed, without an incident."),
    ])
}

/// The types of inputs. Variables are JSON, so dates and durations are texts.
package enum InputType: String, CaseIterable, Sendable {
    case string, integer, number, boolean, date, datetime, duration, list, object, any

    static let listed = allCases.map(\.rawValue).joined(separator: ", ")

    /// Whether its values are texts.
    package var isText: Bool { [.string, .date, .datetime, .duration].contains(self) }

    /// What has to hold of `value` in FEEL, and in words.
    var check: (condition: String?, phrase: String) {
        switch self {
        case .string: ("value instance of string", "a text")
        case .integer: ("value instance of number and value = floor(value)", "a whole number")
        case .number: ("value instance of number", "a number")
        case .boolean: ("value instance of boolean", "true or false")
        case .date: ("value instance of string and date(value) != null", "a date like 2027-01-31")
        case .datetime:
            ("value instance of string and date and time(value) != null", "a date and time like 2027-01-31T12:00:00Z")
        case .duration: ("value instance of string and duration(value) != null", "a duration like PT30S")
        case .list: ("value instance of list", "a list")
        case .object: ("value instance of context", "an object")
        case .any: (nil, "a value")
        }
    }
}
