import Basics
import JSON
import ProcessKit
import Synchronization

/// Reads and writes variables of one instance through all nodes, and records what each client saw.
struct RegisterLoad: Sendable {
    /// The instance whose variables are the registers.
    let instance: String
    let registers: Int
    let pause: Double
    let addresses: AddressBook
    let stopwatch: Stopwatch
    let ledger: Ledger
    let recorder: RegisterRecorder
    let isClosing: Latch
    let isOver: Latch
    /// When set, one read is given a stale value, to show that the checker would detect it.
    let plant: StaleReadPlant?

    static func variable(_ register: Int) -> String { "register\(register)" }

    /// Runs one client. It uses one node, and another for a while if that does not respond.
    func run(client: Int) {
        var random = SplitMix64(seed: UInt64(client) &* 7_919 &+ 17)
        var node = client
        var connection = self.connection(node)
        var number: Int64 = 0
        while self.goesOn {
            let register = Int(random.next() % UInt64(max(1, self.registers)))
            number += 1
            let isWrite = random.next() % 2 == 0
            // Every written value is unique.
            let kind: RegisterOperation.Kind =
                isWrite ? .write(Int64(client) * 1_000_000_000 + number) : .read(nil)
            let place = node % max(1, self.addresses.count)
            let operation = self.perform(kind, register: register, client: client, node: place, on: connection)
            self.recorder.add(operation)
            if operation.outcome != .ok {
                node += 1
                connection = self.connection(node)
                MonotonicClock.sleep(seconds: 0.005)
            } else if node % self.addresses.count != client % self.addresses.count, random.next() % 16 == 0 {
                node = client
                connection = self.connection(node)
            }
            MonotonicClock.sleep(seconds: self.pause * (0.5 + random.fraction()))
        }
    }

    /// On a slow machine the load may end before a value was overwritten, so clients continue until the read is
    /// planted.
    private var goesOn: Bool { !self.isClosing.value || self.plant?.isPending == true && !self.isOver.value }

    private func connection(_ node: Int) -> HTTPConnection {
        HTTPConnection(self.addresses[node], timeoutSeconds: 3)
    }

    private func perform(
        _ kind: RegisterOperation.Kind,
        register: Int,
        client: Int,
        node: Int,
        on connection: HTTPConnection
    ) -> RegisterOperation {
        let began = MonotonicClock.nanoseconds()
        var result = kind
        var outcome: RegisterOperation.Outcome
        do throws(HTTPFailure) {
            let reply = try connection.send(self.request(kind, register: register))
            switch reply.status {
            case 200, 204:
                outcome = .ok
                if case .read = kind {
                    switch Self.value(in: reply) {
                    case .some(let value): result = .read(value)
                    case .none:
                        self.ledger.violation("a read of register \(register) was answered with \(reply.text)")
                        outcome = .failed
                    }
                }
            case 503, 429: outcome = .failed
            case 504: outcome = .unknown
            default:
                outcome = .unknown
                self.ledger.violation("an operation on register \(register) was answered \(reply.status) \(reply.text)")
            }
        } catch {
            switch error {
            case .notConnected: outcome = .failed
            case .noAnswer: outcome = .unknown
            }
        }
        let ended = MonotonicClock.nanoseconds()
        if outcome == .ok, case .write = kind {
            self.ledger.acknowledge(
                Acknowledgement(sent: self.stopwatch.seconds(at: began), answered: self.stopwatch.seconds(at: ended))
            )
        }
        let operation = RegisterOperation(
            register: register,
            client: client,
            node: node,
            kind: result,
            outcome: outcome,
            began: began - self.stopwatch.origin,
            ended: ended - self.stopwatch.origin
        )
        return self.plant?.operation(insteadOf: operation) ?? operation
    }

    private func request(_ kind: RegisterOperation.Kind, register: Int) -> HTTPRequest {
        let name = Self.variable(register)
        switch kind {
        case .write(let value):
            return .put(
                "/v2/element-instances/\(self.instance)/variables",
                JSONValue(members: ["variables": JSONValue(members: [name: .int(value)])])
            )
        case .read:
            return .post(
                "/v2/variables/search",
                JSONValue(members: [
                    "filter": JSONValue(members: [
                        "processInstanceKey": .string(self.instance), "name": .string(name),
                    ]),
                    "page": JSONValue(members: ["limit": .int(2)]),
                ])
            )
        }
    }

    /// The value of the one variable found.
    private static func value(in reply: HTTPReply) -> Int64? {
        guard let items = reply.json["items"].arrayValue, items.count == 1 else { return nil }
        return items[0].integer("value")
    }
}

/// Replaces the result of one read with a value that had been overwritten before the read began.
final class StaleReadPlant: Sendable {
    private struct State {
        /// By register: the writes that were acknowledged.
        var written: [Int: [(value: Int64, began: Int64, ended: Int64)]] = [:]
        var isDone = false
    }

    private let state = Mutex(State())

    var isPending: Bool { self.state.withLock { !$0.isDone } }

    func operation(insteadOf operation: RegisterOperation) -> RegisterOperation {
        self.state.withLock { state in
            guard operation.outcome == .ok, !state.isDone else { return operation }
            switch operation.kind {
            case .write(let value):
                state.written[operation.register, default: []].append((value, operation.began, operation.ended))
                return operation
            case .read:
                let earlier = (state.written[operation.register] ?? []).filter { $0.ended < operation.began }
                // Writes that overlap may take effect in either order.
                guard let old = earlier.first, earlier.contains(where: { $0.began > old.ended }) else {
                    return operation
                }
                state.isDone = true
                var result = operation
                result.kind = .read(old.value)
                return result
            }
        }
    }
}
