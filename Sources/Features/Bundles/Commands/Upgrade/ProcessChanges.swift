import ClusterAdminFeature
import JSON

/// A changed default, and the steps that it may affect.
struct StepChange: Sendable {
    let change: DefaultChange
    let affects: @Sendable (DeployedStep) -> Bool

    init(_ id: String, _ text: String, remedy: String, affects: @escaping @Sendable (DeployedStep) -> Bool) {
        self.init(DefaultChange(id, text, remedy: remedy), affects: affects)
    }

    init(_ change: DefaultChange, affects: @escaping @Sendable (DeployedStep) -> Bool) {
        (self.change, self.affects) = (change, affects)
    }
}

extension [StepChange] {
    func findings(in steps: [DeployedStep]) -> [UpgradeTopic.Finding] {
        flatMap { rule in steps.filter(rule.affects).map { (rule.change, $0.place) } }
    }
}

/// What this release changes for deployed bundles and built-in jobs. The changelog has the whole list.
enum ProcessChanges {
    static let refused = DefaultChange(
        "bundle-refused",
        "The deployed version keeps running, but its file would be refused at the next deployment.",
        remedy: "Run 'thalweg lint' on the file, and correct it."
    )

    /// These see a whole bundle as one step.
    static let ofBundles = [
        StepChange(
            "bundle-strict",
            "A run that had a warning, such as a failed expression or an unknown name, now fails.",
            remedy: "Look for warnings in its latest runs. Correct their causes, or add 'accept' to the step."
        ) { !$0.has("strict") },
        StepChange(
            "bundle-lenient",
            "'strict: false' takes effect only once the file is deployed again. Until then, a warning fails the run.",
            remedy: "Deploy it again right after the upgrade."
        ) { $0["strict"] == .bool(false) },
        StepChange(
            "empty-values",
            "'get or else' replaces an empty text too. 'sum', 'mean', 'min', 'max' and the like skip nulls.",
            remedy: "To keep an empty text, write 'if x = null then d else x'. To refuse a null, make it 'required'."
        ) {
            ["get or else", "sum(", "mean(", "median(", "stddev(", "mode(", "min(", "max("].contains(where: $0.mentions)
        },
        StepChange(
            "warnings-gone",
            "A step's result has no 'warnings' any more, because the step fails instead.",
            remedy: "Handle that with 'onError'."
        ) { $0.mentions(".warnings") },
        StepChange(
            "input-unknown",
            "A start, a call or a schedule with a variable that is not among the 'inputs' is refused.",
            remedy: "Declare every variable that callers and schedules send."
        ) { $0.has("inputs") },
        StepChange(
            "handler-fails",
            "Once the file is deployed again, a run ends as failed after its top-level 'onError'.",
            remedy: "Deploy it again. If the handler is meant to recover, put it on a 'steps' group."
        ) { bundle in
            guard let handler = bundle["onError.steps"] ?? bundle["onError"] else { return false }
            return handler.arrayValue?.last?.objectValue?["fail"] == nil
        },
        StepChange(
            "interruption-cleans",
            "'finally' and 'undo' also run after a timeout, a sibling's failure or a lost race, once jobs at work end.",
            remedy: "Remove steps that made up for this. Give a 'finally' that may hang its own 'timeout'."
        ) { [#""finally":"#, #""undo":"#].contains(where: $0.mentions) },
        StepChange(
            "query-zone",
            "A query shows times with a zone in the bundle's zone, not in UTC.",
            remedy: "Deploy it again, for 'sql' and loops. Pass such a time to a database as '{timestamp: …}'."
        ) { $0.has("timeZone") && $0.mentions(#""query":""#) },
        StepChange(AccessChanges.sameItem) {
            $0.mentions(#""each":"#) && ["excludeApprovers", "completedBy"].contains(where: $0.mentions)
        },
        StepChange(
            "result-whole",
            "A program's output and an event's body are whole. 'isOutputCut' is gone, and 'bodyPath' is seldom set.",
            remedy: "Check the steps that test for a cut. Return more than 2 MiB of output with 'outputFiles'."
        ) { ["isOutputCut", "bodyPath", "textPath", "htmlPath", "eventPath"].contains(where: $0.mentions) },
    ]

    static let ofSteps = jobs + files + LoadChanges.ofSteps + SyncChanges.ofSteps + AccessChanges.ofSteps

    private static let jobs = [
        StepChange(
            "outcome-unknown",
            "If its runner is lost, a step that may have had its effect gets an incident instead of running again.",
            remedy: "Add 'retry' where repeating the step is safe."
        ) { step in
            guard !step.isDrawn, !step.has("retry") else { return false }
            let sends = ["body", "bodyFile", "form", "multipart"].contains { step.has("http.\($0)") }
            let writes = step.has("sql") && !step.has("sql.query") && step["sql.once"] != .bool(true)
            return step.has("shell") || step.has("mail") || step.has("transform.to.url") || writes || sends
                || step["transform.to.atomic"] == .bool(false)
                || !["", "GET", "HEAD", "OPTIONS"].contains(step.text("http.method").uppercased())
                || step.value.objectValue?.keys.contains { $0.contains(".") } == true
        },
        StepChange(
            "message-buffered",
            "A 'message' step's message waits for an hour, so an instance that starts later can take it.",
            remedy: "Set 'timeToLive: 0s' if only waiting instances are to get it."
        ) { $0.has("message") && !$0.has("message.timeToLive") },
        StepChange(
            "job-strict",
            "A built-in job of a model that had a warning now fails.",
            remedy:
                "Look for warnings in the logs of its latest jobs. Correct their causes, or set the header 'accept'."
        ) { $0.isDrawn },
        StepChange(
            "job-once",
            "A model's built-in job without 'retries' has one attempt instead of three.",
            remedy: "Set 'retries' where repeating the job is safe."
        ) { $0.isDrawn && !$0.has("retry") },
        StepChange(
            "job-template",
            "A model's job no longer passes on '${{ }}' as text.",
            remedy: "Write a FEEL expression instead."
        ) { $0.isDrawn && $0.mentions("${{") },
        StepChange(
            "script-stops",
            "A script runs in bash, and stops at its first failed command, also in a pipeline.",
            remedy: "Add '|| true' to a command that may fail, such as a grep without a match."
        ) { step in
            let script = step["shell"]?.stringValue ?? step.text("shell.script")
            return script.dropLast().contains { "\n;|".contains($0) }
        },
        StepChange(
            "script-placed",
            "Shell steps that name a path in /tmp, or in a runner's folder, all run on the machine that has it.",
            remedy: "To spread them over all runners, use their working directory, 'inputFiles' and 'outputFiles'."
        ) {
            $0.has("shell") && !$0.has("shell.directory")
                && ["/tmp/", "/var/lib/thalweg", "/srv/"].contains(where: $0.mentions)
        },
        StepChange(
            "argument-null",
            "A step fails if an argument that protects, narrows or names a target is null, like 'password'.",
            remedy: "If null is meant to leave it out, choose between two steps with 'if'."
        ) { step in
            [
                "file.password", "http.saveTo", "message.correlationKey", "object.filter", "shell.inputFiles",
                "transform.to.file",
            ].contains(where: step.computes)
        },
        StepChange(
            "body-escaped",
            "Once the file is deployed again, '${{ }}' escapes its values in a 'body' that is XML or JSON.",
            remedy: "Remove your own escaping, and deploy it again. To insert markup, write the body as an expression."
        ) { step in
            let body = step.text("http.body")
            return !step.isDrawn && body.firstRange(of: "${{") != nil
                && body.first { !$0.isWhitespace }.map { "<{[".contains($0) } == true
        },
        StepChange(
            "soap-fault",
            "A SOAP fault fails with SOAP_FAULT instead of HTTP_500, also with the status 200, and is not retried.",
            remedy: "Catch the new code, or 'accept' the status."
        ) { step in step.text("http.body").firstRange(of: "Envelope") != nil },
        StepChange(
            "paging-whole",
            "Paging also takes a page 0, and fails if it repeats or misses items.",
            remedy: "Write the number of the first page into 'query'. A method other than GET needs that."
        ) { $0.has("http.paging.parameter") },
        StepChange(
            "query-whole",
            "An object query returns all matches instead of the first 100, or fails with TOO_LARGE.",
            remedy: "Set 'limit' if you want only some."
        ) { $0.text("object.action") == "query" && !$0.has("object.limit") },
        StepChange(
            "lock-held",
            "A lock no longer expires after an hour, and items or branches that run side by side do not share it.",
            remedy: "Set 'timeToLive' if a stuck run must not block others. To share a lock, set the same 'holder'."
        ) {
            $0.has("lock") && $0.text("lock.action") != "release"
                && !($0.has("lock.timeToLive") && $0.has("lock.holder"))
        },
        StepChange(
            "mail-refused",
            "A mail step fails if the server refuses any of its addressees. The others still get the mail.",
            remedy: "Handle that with 'onError' instead of reading 'rejected'."
        ) {
            $0.has("mail.cc") || $0.has("mail.bcc") || $0["mail.to"]?.arrayValue?.count ?? 0 > 1
                || $0.computes("mail.to")
        },
    ]

    private static let files = [
        StepChange(
            "text-encoding",
            "A file that is not UTF-8 is no longer taken for windows-1252, and fails the step.",
            remedy: "Set 'encoding' if its sender uses another one."
        ) { step in
            [("transform.from", "file"), ("each", "rowsOf")].contains { source, path in
                let name = step.text("\(source).\(path)").lowercased() + "." + step.text("\(source).format")
                return step.has("\(source).\(path)") && !step.has("\(source).encoding") && !name.hasPrefix("work://")
                    && ![".xlsx", ".json", ".xml"].contains { name.firstRange(of: $0) != nil }
            }
        },
        StepChange(
            "empty-operand",
            "A row fails if one field of a product or quotient is empty, and another has a value.",
            remedy: "Write 'get or else(discount, 0)' where a value may be missing."
        ) { $0.text("transform.map").contains { "*/".contains($0) } },
        StepChange(
            "pattern-case",
            "File patterns ignore case, so '*.csv' also takes MAY.CSV.",
            remedy: "Look for such files in the folder."
        ) { $0.has("file.pattern") || $0.has("each.pattern") },
        StepChange(
            "load-atomic",
            "A load with a 'key' is one transaction, and starts again after a failure.",
            remedy: "Set 'atomic: false' if a large load is to commit in batches."
        ) { $0.has("transform.to.table") && $0.has("transform.to.key") && !$0.has("transform.to.atomic") },
        StepChange(
            "rows-skipped",
            "'onError: skip' fails the step beyond ten bad rows and a quarter of all rows.",
            remedy: "Set 'maxErrors', or leave out such rows with 'where'."
        ) { $0.text("transform.onError") == "skip" && !$0.has("transform.maxErrors") },
        StepChange(
            "rejects-kept",
            "A 'rejects' file that has rows is kept, and the next run's gets a number in its name.",
            remedy: "Read the path from the result's 'rejects'."
        ) { $0.has("transform.rejects") && !$0.text("transform.rejects").hasPrefix("work://") },
        StepChange(
            "move-refused",
            "A move fails if its target exists with other content.",
            remedy: "Set 'overwrite: keep-both', or 'overwrite: true' to replace it."
        ) { $0.text("file.action") == "move" && !$0.has("file.overwrite") },
        StepChange(
            "sheets-kept",
            "Writing a sheet keeps the other sheets of an existing workbook.",
            remedy: "Set 'keepSheets: false' to start a new workbook each time."
        ) { $0.has("transform.to.sheet") && !$0.has("transform.to.keepSheets") },
        StepChange(
            "work-files-apart",
            "Items and steps that run side by side no longer see each other's work:// files.",
            remedy: "Keep what they must share in an object://."
        ) { ($0.has("parallel") || $0["concurrency"]?.int64Value ?? 1 > 1) && $0.mentions("work://") },
    ]
}
