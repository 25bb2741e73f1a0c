import CommandLineClient
import Glibc
import ProcessKit
import Synchronization
import System

/// A cluster whose nodes all run on this machine, as processes of their own: to try it out and to kill one.
struct LocalCluster: Sendable {
    /// Remembers nodes and ports in the cluster's folder.
    static let definitionName = "local.json"
    /// How long nodes may take to shut down.
    static let stopPatience: Duration = .seconds(20)

    let folder: String
    let definition: LocalClusterDefinition

    /// Opens the cluster in `folder`, or plans a new one there: free ports are chosen and remembered.
    ///
    /// - Parameters:
    ///   - wanted: nil takes what the folder has, or three nodes from port 8080 on.
    ///   - isFresh: throws away what is in the folder, if it is such a cluster.
    init(folder: String, wanted: LocalClusterDefinition?, isFresh: Bool) throws {
        self.folder = try Self.absolute(folder)
        let file = "\(self.folder)/\(Self.definitionName)"
        if isFresh { try Self.remove(self.folder, file) }
        if access(file, F_OK) == 0 {
            let bytes = try FileContents.read(file, limit: LocalClusterDefinition.bytesLimit)
            let found = try LocalClusterDefinition(json: bytes, source: file)
            guard wanted.map({ Self.fits($0, found) }) ?? true else {
                throw LocalClusterError(
                    "'\(folder)' was created with other settings (\(found.nodes.count) nodes, port "
                        + "\(found.nodes[0].httpPort)); omit the options, choose another folder with --data, or "
                        + "start again with --fresh"
                )
            }
            definition = found
            return
        }
        let standard = try LocalClusterDefinition(count: 3, httpPort: 8_080)
        definition = try Self.withFreePorts(wanted ?? standard)
        try Self.makeFolder(self.folder)
        try Self.write(definition.json, to: file)
    }

    func dataFolder(_ node: LocalClusterDefinition.Node) -> String { "\(folder)/node-\(node.nodeID)/data" }
    func certificates(_ node: LocalClusterDefinition.Node) -> String { "\(folder)/node-\(node.nodeID)/certs" }
    var authority: String { "\(folder)/ca" }

    // MARK: Folder

    /// A 0 in what is wanted fits any port.
    private static func fits(_ wanted: LocalClusterDefinition, _ found: LocalClusterDefinition) -> Bool {
        guard wanted.nodes.count == found.nodes.count, wanted.serveOptions == found.serveOptions else { return false }
        return zip(wanted.nodes, found.nodes).allSatisfy { wantedNode, node in
            wantedNode.nodeID == node.nodeID && (wantedNode.httpPort == 0 || wantedNode.httpPort == node.httpPort)
        }
    }

    /// Cluster ports that are taken become free ones. HTTP ports stay: people know them, and the node says if one is
    /// taken.
    private static func withFreePorts(_ wanted: LocalClusterDefinition) throws(LocalClusterError)
        -> LocalClusterDefinition
    {
        var ports = FreePorts()
        var definition = wanted
        for index in definition.nodes.indices {
            if definition.nodes[index].httpPort == 0 {
                guard let port = ports.next(from: 0) else {
                    throw LocalClusterError("there is no free port; stop a program that uses many")
                }
                definition.nodes[index].httpPort = Int(port)
            }
            let first = definition.nodes[index].clusterPort
            guard let port = ports.next(from: first) else {
                throw LocalClusterError(
                    "there is no free port from \(first) up; choose others with --port or --definition"
                )
            }
            definition.nodes[index].clusterPort = Int(port)
        }
        return definition
    }

    private static func absolute(_ path: String) throws(LocalClusterError) -> String {
        if path.hasPrefix("/") { return path }
        guard let current = getcwd(nil, 0) else { throw LocalClusterError("The current folder no longer exists") }
        defer { free(current) }
        let relative = path.hasPrefix("./") ? String(path.dropFirst(2)) : path
        return "\(String(cString: current))/\(relative)"
    }

    /// Removes the folder only if it is such a cluster, so that a wrong name costs nothing.
    private static func remove(_ folder: String, _ file: String) throws(LocalClusterError) {
        guard access(folder, F_OK) == 0 else { return }
        guard access(file, F_OK) == 0 else {
            throw LocalClusterError(
                "'\(folder)' has no \(definitionName), so it is not a local cluster; --fresh removes only what this "
                    + "command has created"
            )
        }
        // The definition goes last: what is left of a removal that was interrupted can still be removed.
        var failure: LocalClusterError?
        Files.walk(folder) { path, status in
            guard path != file, failure == nil else { return }
            if (status.st_mode & S_IFMT == S_IFDIR ? rmdir(path) : unlink(path)) != 0 { failure = cannotRemove(path) }
        }
        if let failure { throw failure }
        guard unlink(file) == 0 else { throw cannotRemove(file) }
    }

    private static func cannotRemove(_ path: String) -> LocalClusterError {
        LocalClusterError("cannot remove '\(path)': \(SystemInfo.description(of: errno))")
    }

    private static func makeFolder(_ path: String) throws(LocalClusterError) {
        var partial = ""
        for part in path.split(separator: "/") {
            partial += "/\(part)"
            guard mkdir(partial, 0o750) == 0 || errno == EEXIST else {
                throw LocalClusterError("cannot create '\(partial)': \(SystemInfo.description(of: errno))")
            }
        }
    }

    private static func write(_ text: String, to path: String) throws(LocalClusterError) {
        do { try FileReplacement.replace(path, with: Array(text.utf8), mode: 0o640) } catch {
            throw LocalClusterError("cannot write '\(path)': \(error.reason)")
        }
    }
}

// MARK: - Running

extension LocalCluster {
    /// Runs all nodes until they have ended or the user interrupts. A node that ends is not started again.
    ///
    /// - Parameter binary: the program to run as `BINARY serve ...`.
    /// - Throws: `LocalClusterError` if every node ended by itself.
    func run(binary: String) async throws {
        Interrupts.ignoreBrokenPipes()
        let running = RunningNodes()
        let style = Terminal.current().style
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await stopWhenInterrupted(running) }
            await runAll(binary, running, style)
            group.cancelAll()
        }
        guard running.isStopping else {
            throw LocalClusterError("all nodes have exited; see their output above")
        }
    }

    /// Advice on how to inspect the cluster and how to kill a node.
    private func advice(_ running: RunningNodes, _ style: TextStyle) -> String {
        let port = definition.nodes[0].httpPort
        let kills = definition.nodes.compactMap { node in
            running.process(of: node.nodeID).map { "\($0) (node \(node.nodeID))" }
        }
        return style.strong("\(definition.nodes.count) nodes, kept in \(folder). Ctrl-C stops them.")
            + "\n  look:  thalweg cluster status --server http://127.0.0.1:\(port)"
            + "\n  kill one and watch the others go on:  kill -9 PID, where PID is \(kills.joined(separator: ", "))"
    }

    private func runAll(_ binary: String, _ running: RunningNodes, _ style: TextStyle) async {
        await withTaskGroup(of: Void.self) { group in
            for node in definition.nodes {
                group.addTask { await run(node, binary, running, style) }
            }
            await running.untilStarted(definition.nodes.count)
            Console.note(advice(running, style))
        }
    }

    /// Shuts the nodes down gracefully when the user interrupts; the second time, or when that takes too long, at once.
    private func stopWhenInterrupted(_ running: RunningNodes) async {
        var interrupts = Interrupts.stream().makeAsyncIterator()
        guard await interrupts.next() != nil else { return }
        Console.note("stopping; press Ctrl-C again to kill all nodes immediately")
        running.stop()
        await withTaskGroup(of: Void.self) { group in
            group.addTask { try? await Task.sleep(for: Self.stopPatience) }
            group.addTask { for await _ in Interrupts.stream() { return } }
            await group.next()
            group.cancelAll()
        }
        if !Task.isCancelled { running.signal(SIGKILL) }
    }

    private func run(
        _ node: LocalClusterDefinition.Node,
        _ binary: String,
        _ running: RunningNodes,
        _ style: TextStyle
    ) async {
        let prefix = style.strong("node \(node.nodeID) |") + " "
        let arguments =
            ["serve", "--data", dataFolder(node), "--port", String(node.httpPort)] + definition.serveOptions
            + definition.nodes.flatMap { ["--console-url", "http://127.0.0.1:\($0.httpPort)"] }
        do {
            // Ctrl-C reaches this process alone, which then shuts the nodes down gracefully.
            let process = try PipedProcess([binary] + arguments + ["--stop-at-end-of-input"])
            running.began(node.nodeID, process)
            let (output, errors) = (PrefixedLines(prefix), PrefixedLines(prefix))
            // The input stays open as long as this process lives, so that the nodes end with it, however it ends.
            let result = try await process.run(input: nil, onOutput: output.add, onErrors: errors.add)
            output.end()
            errors.end()
            running.ended(node.nodeID)
            guard !running.isStopping else { return }
            let ending: String
            switch result {
            case .exited(let code): ending = "ended with exit code \(code)"
            case .signaled(let number): ending = "was ended by signal \(number)"
            }
            Console.note(
                prefix + style.bad(ending) + "; start it again in another terminal:  \(binary) "
                    + arguments.joined(separator: " ")
            )
        } catch {
            running.ended(node.nodeID)
            Console.note(prefix + style.bad("cannot be started: \(error)"))
        }
    }
}

/// Shows one output of a node, line by line.
private final class PrefixedLines: Sendable {
    private let prefix: String
    private let splitter = Mutex(LineSplitter())

    init(_ prefix: String) { self.prefix = prefix }

    func add(_ bytes: [UInt8]) {
        for line in splitter.withLock({ $0.lines(adding: bytes) }) { show(line) }
    }

    func end() {
        if let line = splitter.withLock({ $0.end() }) { show(line) }
    }

    private func show(_ line: String) {
        // A reader that is gone is no reason to stop the nodes.
        try? Console.line(prefix + TerminalText.sanitizedLines(line))
    }
}

private final class RunningNodes: Sendable {
    private struct State: Sendable {
        var processes: [UInt64: PipedProcess] = [:]
        var started = 0
        var isStopping = false
    }

    private let state = Mutex(State())
    private let changes = AsyncStream<Void>.makeStream()

    var isStopping: Bool { state.withLock { $0.isStopping } }

    func process(of node: UInt64) -> Int32? { state.withLock { $0.processes[node]?.identifier } }

    func began(_ node: UInt64, _ process: PipedProcess) {
        state.withLock { state in
            state.processes[node] = process
            state.started += 1
        }
        changes.continuation.yield()
    }

    /// The process has exited, or never started.
    func ended(_ node: UInt64) {
        state.withLock { state in
            if state.processes.removeValue(forKey: node) == nil { state.started += 1 }
        }
        changes.continuation.yield()
    }

    /// Returns once `count` processes have started or failed to.
    func untilStarted(_ count: Int) async {
        for await _ in changes.stream where state.withLock({ $0.started >= count }) { return }
    }

    func stop() {
        state.withLock { $0.isStopping = true }
        signal(SIGTERM)
    }

    func signal(_ number: Int32) {
        for process in state.withLock({ $0.processes }).values { process.signal(number) }
    }
}
