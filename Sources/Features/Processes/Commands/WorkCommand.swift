import CommandLineClient
import CommandParsing
import JSON

struct WorkCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "work",
        abstract: "Run a job worker that executes a command for each job.",
        discussion: """
            Polls for jobs of TYPE and runs the command through /bin/sh -c for each one.

            The command gets the job's variables as a JSON object on standard input, and these environment variables: \
            THALWEG_JOB_KEY, THALWEG_JOB_TYPE, THALWEG_RETRIES, THALWEG_PROCESS_INSTANCE_KEY, THALWEG_PROCESS_ID, \
            THALWEG_ELEMENT_ID and THALWEG_JOB_HEADERS (the task's headers as a JSON object).

            Its exit code decides the job's outcome:
              0       completed
              100     BPMN error
              others  failed

            Completed: standard output must be empty or a JSON object of result variables.

            BPMN error: the first line of standard output is the error code, optionally followed by a JSON object of \
            variables. Standard error is the message.

            Failed: the job is retried after --backoff. When no retries are left, an incident is raised. The last \
            lines of standard error are the message. A job also fails if the command is not found (127), cannot be run \
            (126), is killed by a signal, prints anything but a JSON object, or runs longer than --timeout.

            On a timeout, the command's process group gets SIGTERM, and SIGKILL three seconds later. A job may run \
            twice (for example if this machine loses power), so commands should be idempotent.

            SIGINT or SIGTERM shuts the worker down gracefully: it activates no more jobs and waits for the running \
            ones. A second signal kills them; their jobs become available again when they time out. If the server is \
            unreachable, the worker keeps retrying; with --once it gives up after a few seconds.

            Examples:
              thalweg work charge-card --exec ./charge-card.sh
              thalweg work greet --exec 'jq "{greeting: (\\"hello \\" + .name)}"'
              thalweg work resize --exec ./resize --parallel 8 --timeout 10m --backoff 30s
              thalweg work import --exec ./import --once

            With --json each finished job is one line of JSON with the fields jobKey, outcome (completed, failed, \
            bpmnError), isReported, milliseconds, and where they apply retries, errorMessage, errorCode and \
            reportError.
            """
    )

    @Argument(help: "Job type, as the service task names it.")
    var type: String

    @Option(name: .customLong("exec"), help: ArgumentHelp("The command to run for each job.", valueName: "command"))
    var command: String

    @Option(help: "How many jobs to run concurrently.")
    var parallel: Int = 4

    @Option(
        help: ArgumentHelp("How long a command may run.", valueName: "duration"),
        transform: DurationArgument.argument
    )
    var timeout = DurationArgument(milliseconds: 300_000)

    @Option(
        help: ArgumentHelp("Delay before a failed job is retried.", valueName: "duration"),
        transform: DurationArgument.argument
    )
    var backoff = DurationArgument(milliseconds: 0)

    @Option(name: .customLong("max-jobs"), help: "Exit after this many jobs.")
    var jobLimit: Int?

    @Flag(name: .customLong("once"), help: "Process the available jobs, then exit.")
    var isOnce = false

    @Option(
        name: .customLong("output-limit"),
        help: ArgumentHelp("Bytes of standard output a command may write.", valueName: "bytes")
    )
    var outputLimitBytes: Int = 1 << 20

    @Option(name: .customLong("fetch"), help: ArgumentHelp("Fetch only this variable; repeatable.", valueName: "name"))
    var fetchedVariables: [String] = []

    @Option(name: .customLong("worker"), help: "Name of this worker. Default: thalweg-HOST-PID.")
    var worker: String?

    @Flag(name: .customLong("lease"), help: "Activate jobs with a lease, so that late results are rejected.")
    var isLeased = false

    @OptionGroup var common: CommonOptions

    func validate() throws {
        try Self.require("--parallel", self.parallel, in: 1...256)
        guard self.timeout.milliseconds >= 100 else {
            throw ValidationError("--timeout must be at least 100ms.")
        }
        guard (self.jobLimit ?? 1) >= 1 else { throw ValidationError("--max-jobs must be at least 1.") }
        guard self.outputLimitBytes >= 0, self.outputLimitBytes <= 64 << 20 else {
            throw ValidationError("--output-limit must be between 0 and \(64 << 20).")
        }
        guard !self.command.isEmpty, !self.command.utf8.contains(0) else {
            throw ValidationError("--exec must not be empty.")
        }
        guard !self.type.isEmpty else { throw ValidationError("The job type must not be empty.") }
    }

    func run() async throws {
        try await self.common.perform { session in
            let interrupts = Interrupts.stream()
            if !session.isJSON {
                Console.note("working on \(self.type) at \(session.connection.address.base); stop with Ctrl-C")
            }
            let (tally, failure) = try await self.worker(for: session).run(interrupts: interrupts)
            if !session.isJSON { Console.note(tally.summary) }
            if let failure { throw failure }
        }
    }

    private func worker(for session: Session) -> JobWorker {
        let isJSON = session.isJSON
        return JobWorker(
            connection: session.connection,
            query: JobQuery(
                type: self.type,
                worker: self.worker ?? "thalweg-\(SystemInfo.hostName())-\(SystemInfo.processIdentifier())",
                commandTimeout: self.timeout.duration,
                fetchedVariables: self.fetchedVariables,
                isLeased: self.isLeased
            ),
            settings: WorkerState.Settings(parallel: self.parallel, jobLimit: self.jobLimit, endsWhenIdle: self.isOnce),
            work: CommandWork(
                rules: OutcomeRules(backoff: self.backoff.duration, outputLimitBytes: self.outputLimitBytes),
                runner: CommandRunner(
                    command: self.command,
                    timeout: self.timeout.duration,
                    outputLimitBytes: self.outputLimitBytes
                )
            ),
            onReport: { report in try Console.line(isJSON ? report.document.compactText : report.line) },
            onNote: { Console.note(TerminalText.sanitizedLines($0.text)) }
        )
    }
}
