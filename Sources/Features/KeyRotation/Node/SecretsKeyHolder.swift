import Authentication
import Basics
import ClusterCertificates
import Foundation
import Gateway
import Node
import Records
import SetupFeature
import Synchronization

/// One step of a rotation on one node. Keys go only to the address that the sender has dialled, and never come back.
struct KeyStep: PeerRequest {
    /// The text is the id of the first key in the node's file, or why the step was not taken.
    typealias Answer = (isDone: Bool, text: String)
    static let kind: UInt8 = 250

    /// Keys to add to the node's file. With none, the node only reads the file again.
    var added: [String] = []
    /// The id of the key to encrypt with; empty to keep the present one.
    var keyID = ""

    func write(to writer: inout ByteWriter) {
        writer.write(added)
        writer.write(keyID)
    }

    func write(answer: Answer, to writer: inout ByteWriter) {
        writer.write(answer.isDone)
        writer.write(answer.text)
    }

    func answer(from reader: inout ByteReader) throws -> Answer { (try reader.bool(), try reader.string()) }
}

extension KeyStep {
    init(from reader: inout ByteReader, group: GroupID) throws {
        self.init(added: try reader.strings(), keyID: try reader.string())
    }
}

/// Keeps the node's `SecretBox` in step with its key file.
actor SecretsKeyHolder: NodeService {
    nonisolated let box: SecretBox
    nonisolated let node: NodeContext
    private let file: String
    private nonisolated let services = Mutex(Services())

    init(_ box: SecretBox, file: String, on node: NodeContext) {
        self.box = box
        self.file = file
        self.node = node
    }

    nonisolated func register(in services: inout Services) {
        services[SecretBox.self] = box
        services[SecretsKeyHolder.self] = self
    }

    nonisolated func connect(to services: Services) { self.services.withLock { $0 = services } }

    /// Breaks the cycle of references.
    nonisolated func stop() { connect(to: Services()) }

    /// Whether the node may write its key file. Otherwise that is the operator's.
    nonisolated var isManaged: Bool { SetupFeature.managesKeys(with: services.withLock { $0 }) }

    nonisolated var peerHandlers: [PeerHandler] { [PeerHandler(KeyStep.self) { step, _ in await self.answer(step) }] }

    func lines() throws -> [String] { try ClusterKeys.lines(ofKeyFile: file) }

    static func id(of line: String) -> String { SecretBox(keys: line)?.keyID ?? "" }

    /// The file is written before a key is used, so a restart never loses one.
    ///
    /// - Returns: the id of the file's first key.
    private func take(_ step: KeyStep) async throws -> String {
        let present = try lines()
        guard present.map(Self.id).contains(box.keyID) else {
            throw SetupFailure("'\(file)' lacks the key in use, which must stay as a later line")
        }
        var lines = present + step.added.filter { !present.contains($0) }
        if !step.keyID.isEmpty {
            guard let place = lines.map(Self.id).firstIndex(of: step.keyID) else {
                throw SetupFailure("'\(file)' lacks the new key")
            }
            lines.insert(lines.remove(at: place), at: 0)
        }
        let text = lines.map { $0 + "\n" }.joined()
        guard let stored = SecretBox(keys: text) else { throw SetupFailure("it was sent a malformed key") }
        if lines != present {
            guard isManaged else { throw SetupFailure("'\(file)' was not made by 'thalweg cluster setup'") }
            try CertificateFolder.write(text, to: file, isSecret: true)
        }
        if step.keyID.isEmpty { box.learn(from: stored) } else { box.follow(stored) }
        await SetupFeature.note(secretsKeys: lines, with: services.withLock { $0 })
        return stored.keyID
    }

    private func answer(_ step: KeyStep) async -> KeyStep.Answer {
        do { return (true, try await take(step)) } catch { return (false, "\(error)") }
    }

    /// Takes a step on this node, and then on every other member.
    ///
    /// - Returns: the id of the first key in each node's file.
    func takeEverywhere(_ step: KeyStep) async throws -> [NodeID: String] {
        var firstKeys: [NodeID: String] = [:]
        var obstacles: [String] = []
        do {
            firstKeys[node.node] = try await take(step)
        } catch {
            throw SetupFailure("Node \(node.node) cannot take part: \(error). Correct that, then repeat the command")
        }
        for member in node.members.sorted() where member != node.node {
            let answer = try? await node.ask(step, of: member, timeout: .seconds(10))
            if let answer, answer.isDone {
                firstKeys[member] = answer.text
            } else {
                obstacles.append(
                    "node \(member)" + (answer.map { ": \($0.text)" } ?? " does not respond, or has no key")
                )
            }
        }
        guard obstacles.isEmpty else {
            throw SetupFailure(
                "Every member must take part, but \(obstacles.joined(separator: "; ")). Correct that or remove such a "
                    + "node, then repeat the command"
            )
        }
        return firstKeys
    }
}
