import BPMNModel
import Basics

extension ExtensionRule {
    static let assignment = ExtensionRule(
        name: "assignment",
        attributes: ["candidateRoles": .expression],
        required: ["candidateRoles"],
        applies: { $0.kind == .userTask }
    )

    static let approval = ExtensionRule(name: "approval", applies: { $0.kind == .userTask })

    static let exclude = ExtensionRule(
        name: "exclude",
        attributes: ["requester": .word(["true", "false"]), "approvers": .text],
        applies: { $0.kind == .userTask }
    )
}

extension ModelBuilder {
    /// With `zeebe:userTask`, an extension of Thalweg, or a form that the inbox can show, the engine keeps the
    /// task itself. Otherwise a worker gets a job.
    mutating func readUserTask(_ context: inout ElementContext) {
        var task = UserTaskDefinition()
        task.headers = self.readHeaders(context)
        self.readAssignment(context, into: &task)
        let form = context.extensions[.formDefinition].flatMap { self.readForm($0) }
        context.element.form = form
        let formKey = form == nil ? self.readExternalForm(context, into: &task) : nil
        let isApproval = context.element[extension: "approval"] != nil
        if isApproval { self.draft.featureLevel = 6 }
        if form != nil {
            context.element.userTask = task
        } else if context.extensions[.userTask] != nil || context.element[extension: "assignment"] != nil
            || context.element[extension: "exclude"] != nil || isApproval
        {
            if formKey != nil {
                self.reportSetting(
                    at: context.extensions[.formDefinition] ?? context.node,
                    expected: "a form id or an external reference on a user task with 'zeebe:userTask'",
                    got: "a form key",
                    advice: "Refer to the form by 'formId' or 'externalReference'."
                )
            }
            context.element.userTask = task
        } else {
            context.element.job = self.job(for: task, formKey: formKey, at: context.node)
        }
    }

    /// A misspelt id would exclude nobody.
    mutating func checkExclusions() {
        let draft = self.draft
        for (element, node) in zip(draft.elements, draft.elementNodes) {
            for id in element[extension: "exclude"]?.names("approvers") ?? [] where id != "*" && !self.isUserTask(id) {
                let message = "The approvers of \(quoted(id)) are excluded, but the process has no such user task."
                self.report(.userTaskSetting, at: node, message, advice: "Write the id of a user task, or '*' for all.")
            }
        }
    }

    mutating func noteNamedTasks(in source: String, at node: Int) {
        // The expression may define a function of that name itself.
        guard source.firstMatch(of: /completedBy\s*:\s*function/) == nil else { return }
        for match in source.matches(of: /completedBy\s*\(\s*"([^"\\]*)"\s*\)/) {
            self.draft.namedTasks.append((id: String(match.1), node: node))
        }
    }

    /// A misspelt id gives null, which would pass a comparison such as `completedBy("reveiw") != startedBy()`.
    mutating func checkNamedTasks(of process: Int) {
        let processID = self.tree.attribute("id", of: process)
        for (id, node) in self.draft.namedTasks where !self.isUserTask(id == processID ? id + ".step" : id) {
            let message = "'completedBy' names \(quoted(id)), but the process has no such user task."
            self.report(.userTaskSetting, at: node, message, advice: "Write the id of a user task or approval.")
        }
    }

    var namedTaskIDs: Set<String> {
        let read = self.draft.namedTasks.map { $0.id == self.draft.elements[0].id ? $0.id + ".step" : $0.id }
        let excluded = self.draft.elements.flatMap { $0[extension: "exclude"]?.names("approvers") ?? [] }
        return Set(read + excluded).subtracting(["*"])
    }

    private func isUserTask(_ id: String) -> Bool {
        guard let index = self.draft.elementIndexByID[id] else { return false }
        return self.draft.elements[index].kind == .userTask
    }

    private mutating func readAssignment(_ context: ElementContext, into task: inout UserTaskDefinition) {
        if let node = context.extensions[.assignmentDefinition] {
            task.assignee = self.expression("assignee", of: node)
            task.candidateGroups = self.expression("candidateGroups", of: node)
            task.candidateUsers = self.expression("candidateUsers", of: node)
        }
        if let node = context.extensions[.taskSchedule] {
            task.dueDate = self.date("dueDate", of: node)
            task.followUpDate = self.date("followUpDate", of: node)
        }
        if let node = context.extensions[.priorityDefinition] {
            task.priority = self.expression("priority", of: node)
            if case .literal(let text)? = task.priority, Int(text).map({ (0...100).contains($0) }) != true {
                self.reportSetting(
                    at: node,
                    expected: "a priority from 0 to 100",
                    got: quoted(text),
                    advice: "Write a number, or an expression after '='."
                )
            }
        }
    }

    private mutating func date(_ name: String, of node: Int) -> ModelExpression? {
        let expression = self.expression(name, of: node)
        if case .literal(let text)? = expression, !TimerLiteral.isDateTime(text) {
            self.reportSetting(
                at: node,
                expected: "a date and time such as '2027-01-31T12:00:00Z' in '\(name)'",
                got: quoted(text),
                advice: "Write the date with its offset, or an expression after '='."
            )
        }
        return expression
    }

    /// - Returns: the form key, which only tasks that are jobs have.
    private mutating func readExternalForm(
        _ context: ElementContext,
        into task: inout UserTaskDefinition
    ) -> ModelExpression? {
        guard let node = context.extensions[.formDefinition] else { return nil }
        let formKey = self.expression("formKey", of: node)
        task.externalFormReference = self.expression("externalReference", of: node)
        // An early release deployed linked forms, and ignored them.
        if self.tree.attribute("formId", of: node)?.isEmpty == false { return nil }
        let count = [formKey, task.externalFormReference].count { $0 != nil }
        if count != 1 {
            self.reportSetting(
                at: node,
                expected: "one of 'formId', 'formKey' and 'externalReference'",
                got: "\(count)",
                advice: "Keep the one that names the form."
            )
        }
        return formKey
    }

    /// The job for a user task without `zeebe:userTask`. Its settings are passed as headers.
    private mutating func job(for task: UserTaskDefinition, formKey: ModelExpression?, at node: Int) -> JobDefinition {
        if task.externalFormReference != nil {
            self.reportSetting(
                at: node,
                expected: "a form key on a user task without 'zeebe:userTask'",
                got: "an external reference",
                advice: "Add 'zeebe:userTask' to the task."
            )
        }
        var job = JobDefinition(
            type: .literal("io.camunda.zeebe:userTask"),
            // No retries: another attempt would only show the same task again.
            retries: .literal("1"),
            headers: task.headers
        )
        let settings: [(name: String, value: ModelExpression?, form: JobSetting.Form)] = [
            ("formKey", formKey, .text),
            ("assignee", task.assignee, .text),
            ("candidateGroups", task.candidateGroups, .names),
            ("candidateUsers", task.candidateUsers, .names),
            ("dueDate", task.dueDate, .date),
            ("followUpDate", task.followUpDate, .date),
        ]
        for setting in settings {
            let key = "io.camunda.zeebe:" + setting.name
            switch setting.value {
            case .literal(let text):
                job.headers.append(TaskHeader(key: key, value: setting.form == .names ? Self.jsonList(text) : text))
            case .feel?:
                if let value = setting.value {
                    job.settings.append(JobSetting(key: key, value: value, form: setting.form))
                }
            case nil:
                break
            }
        }
        return job
    }

    /// A list separated by commas, as the JSON text that workers of user tasks read.
    private static func jsonList(_ text: String) -> String {
        let items = text.split(separator: ",").map { item in
            var quotedItem = "\""
            for scalar in item.trimming(where: { $0 == " " }).unicodeScalars {
                switch scalar {
                case "\"", "\\":
                    quotedItem += "\\"
                    quotedItem.unicodeScalars.append(scalar)
                case _ where scalar.value < 0x20:
                    // A line break or tab in an attribute is only ever layout.
                    quotedItem += " "
                default:
                    quotedItem.unicodeScalars.append(scalar)
                }
            }
            return quotedItem + "\""
        }
        return "[" + items.joined(separator: ",") + "]"
    }

    private mutating func reportSetting(at node: Int, expected: String, got: String, advice: String) {
        self.report(.userTaskSetting, at: node, "This needs \(expected), but has \(got).", advice: advice)
    }
}
