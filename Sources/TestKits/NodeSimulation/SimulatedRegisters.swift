import Basics
import Linearizability
import ProcessEngine
import RaftCore
import ReplicaCore
import Simulation

/// Variables of long-lived instances, used as registers: written with commands, and read on any node after a read
/// index. Their histories must be linearizable.
final class SimulatedRegisters {
    private static let clientsPerRegister = 2
    private static let readTime = 1_500

    private unowned let world: NodeWorld
    private var history: [Operation<RegisterInput<Int>, RegisterOutput<Int>>] = []
    private var isStopped = false
    private var lastValue = 0
    private var open = 0

    init(_ world: NodeWorld) { self.world = world }

    var isIdle: Bool { self.isStopped && self.open == 0 }

    func stop() { self.isStopped = true }

    func begin(_ instance: Key) {
        for client in 0..<Self.clientsPerRegister { self.planNext(instance, UInt64(client)) }
    }

    private func planNext(_ instance: Key, _ client: UInt64) {
        self.world.plan(after: 20 + self.world.random.next(below: 300)) { [unowned self] in
            guard !self.isStopped else { return }
            self.open += 1
            if self.world.random.next(below: 2) == 0 {
                self.write(instance, client)
            } else {
                self.read(instance, client)
            }
        }
    }

    private func end(
        _ instance: Key,
        _ client: UInt64,
        _ invoked: Int,
        _ input: RegisterInput<Int>,
        _ outcome: Outcome<RegisterOutput<Int>>
    ) {
        self.open -= 1
        let isAnswered = if case .ok = outcome { true } else { false }
        self.history.append(
            Operation(
                key: "\(instance)",
                client: client,
                invoked: Int64(invoked),
                completed: isAnswered ? Int64(self.world.now) : nil,
                input: input,
                outcome: outcome
            )
        )
        self.planNext(instance, client)
    }

    private func write(_ instance: Key, _ client: UInt64) {
        self.lastValue += 1
        let value = self.lastValue
        let invoked = self.world.now
        let command = Command.setVariables(scope: instance, variables: .one("r", "\(value)"), isLocal: true)
        self.world.gateway.submit(
            command,
            key: "write-\(value)",
            at: self.world.clients.someHost()
        ) { [unowned self] outcome in
            let result: Outcome<RegisterOutput<Int>> =
                switch outcome {
                case .answered(.rejected), .refused: .failed
                case .answered: .ok(.written)
                case .unknown: self.world.options.has(.deposedLeaderAnswers) ? .ok(.written) : .unknown
                }
            self.end(instance, client, invoked, .write(value), result)
        }
    }

    private func read(_ instance: Key, _ client: UInt64) {
        let host = self.world.clients.someHost()
        let invoked = self.world.now
        guard host.isUp, host.pausedUntil <= self.world.now, let number = instance.group,
            let group = host.group(number)
        else {
            self.end(instance, client, invoked, .read, .failed)
            return
        }
        self.world.gateway.read(group, timeLimit: Self.readTime) { [unowned self, unowned group] isReady in
            // The value is read now; the response is delivered a moment later.
            var value: [UInt8]?
            var isRead = false
            if isReady {
                // A read that hits damage fails.
                self.world.attempt(on: host) {
                    value = try group.committedVariable("r", scope: instance)
                    isRead = true
                }
            }
            self.world.plan(after: 1) { [unowned self] in
                self.world.count(\.reads)
                let number = value.flatMap { Int(String(decoding: $0, as: UTF8.self)) }
                self.end(instance, client, invoked, .read, isRead ? .ok(.value(number)) : .failed)
            }
        }
    }

    func checkAtTheEnd() {
        let checker = LinearizabilityChecker(RegisterModel<Int>(), stepLimit: 200_000)
        switch checker.check(self.history) {
        case .linearizable: break
        case .undecided: self.world.count(\.undecided)
        case .violated(let counterexample): self.world.violation("registers are linearizable: \(counterexample)")
        case .malformed(let problem): self.world.violation("a malformed history: \(problem)")
        }
    }
}
