import CommandParsing
import Glibc
import ProcessKit

/// The options common to all measurements.
struct BenchOptions: ParsableArguments {
    @Option(help: "The executable to measure (default: 'thalweg' beside this one).", completion: .file())
    var server: String?

    @Option(help: "A model with one service task.", completion: .file(extensions: ["bpmn"]))
    var model = "docs/examples/one-task.bpmn"

    @Option(help: "Where the data folders of the measured servers are made; they are removed at the end.")
    var folder = ".build/bench"

    @Option(help: "Write the result as JSON to this file, too.", completion: .file())
    var json: String?

    @Flag(help: "A tenth of the counts and times, to see that everything works.")
    var quick = false

    @Option(help: "Clients at the same time in the measurements of throughput.")
    var clients = 64

    @Option(help: "How many of the clients create instances; the others work jobs.")
    var creators = 31

    @Option(help: "Clients stop creating while this many instances are unfinished.")
    var openLimit = 2048

    func validate() throws {
        try Self.require("--clients", self.clients, in: 2...1_024)
        try Self.require("--creators", self.creators, in: 1...self.clients - 1)
        try Self.require("--open-limit", self.openLimit, in: 1...Int.max)
    }

    /// A count, or a tenth of it in a quick run, but at least `minimum`.
    func scaled(_ count: Int, minimum: Int = 1) -> Int { self.quick ? max(minimum, count / 10) : count }

    /// The same for seconds.
    func scaled(_ seconds: Double, minimum: Double) -> Double { self.quick ? max(minimum, seconds / 10) : seconds }

    /// A concurrent load measured for `seconds`; in a quick run a tenth of that, but at least `minimum`.
    func load(seconds: Double, minimum: Double = 1) -> InstanceLoad.Settings {
        InstanceLoad.Settings(
            creators: self.creators,
            workers: self.clients - self.creators,
            openLimit: self.openLimit,
            warmUpSeconds: self.scaled(2, minimum: 0.5),
            seconds: self.scaled(seconds, minimum: min(seconds, minimum)),
            disk: DiskFacts(folder: self.folder)
        )
    }

    /// The same for the typical process, in which one command of twelve creates an instance.
    func typicalLoad(seconds: Double) -> InstanceLoad.Settings {
        var load = self.load(seconds: seconds, minimum: 2)
        load.creators = max(1, self.clients / 8)
        load.workers = self.clients - load.creators
        load.activationSize = 16
        // As many open tasks as in the standard load, so that the first instances end during the warm-up.
        load.openLimit = max(1, self.openLimit / TypicalProcess.tasks)
        load.warmUpSeconds *= 1.5
        return load
    }

    /// The executable to measure: the given one, or the one that was built together with this.
    func serverPath() throws -> String {
        if let server = self.server { return server }
        let path = try SystemText.ownExecutable()
        return path.split(separator: "/").dropLast().reduce("") { $0 + "/" + $1 } + "/thalweg"
    }

    /// Runs `measure` with a folder of its own, prints what was measured, also if a part failed, and cleans up.
    /// - Parameter mayOmit: if false, a part that cannot be measured ends the program with status 3.
    func report(mayOmit: Bool = true, _ measure: (inout Report, ServerLauncher) throws -> Void) throws {
        let executable = try self.serverPath()
        guard access(executable, X_OK) == 0 else { throw BenchError.system("start '\(executable)'") }
        var isComplete = true
        try Self.report(folder: self.folder, json: self.json, isQuick: self.quick) { report, folder in
            let log = folder.newPath("server.log")
            try measure(&report, ServerLauncher(executable: executable, folder: folder, logPath: log))
            isComplete = report.omissions.isEmpty
        }
        if !isComplete, !mayOmit { throw ExitCode(3) }
    }

    /// The same without a server.
    static func report(
        folder parent: String,
        json: String?,
        isQuick: Bool,
        _ measure: (inout Report, TemporaryFolder) throws -> Void
    ) throws {
        Interruption.install()
        let folder = try TemporaryFolder(in: parent)
        defer { folder.remove() }
        var report = Report(machine: MachineFacts.current(folder: folder.path), isQuick: isQuick)
        var failure: (any Error)?
        do {
            try measure(&report, folder)
        } catch {
            failure = error
        }
        if !report.measurements.isEmpty || !report.omissions.isEmpty { print(report.table()) }
        if let failure { throw failure }
        if let path = json { try Files.write(report.json(), to: path) }
    }
}

extension ParsableArguments {
    /// Refuses an option's value that is out of range.
    static func require<Value>(_ option: String, _ value: Value, in range: ClosedRange<Value>) throws {
        if range.contains(value) { return }
        throw ValidationError("\(option) must be between \(range.lowerBound) and \(range.upperBound).")
    }
}
