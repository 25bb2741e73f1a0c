import Basics
import Foundation
import ProcessEngine
import RaftCore
import ReplicaCore
import Testing

/// Conversations about whose state is right, as text files: what a member is told, then `----` and what follows for it.
/// `THALWEG_REWRITE=1` writes what was found into the files, to be read before it is committed.
@Suite struct StateVoteTests {
    private static let folder = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Traces")

    static let names: [String] = {
        let found = try? FileManager.default.contentsOfDirectory(atPath: folder.path)
        return (found ?? []).filter { $0.hasPrefix("vote-") }.sorted()
    }()

    @Test func `there are conversations`() { #expect(StateVoteTests.names.count >= 10) }

    @Test(arguments: names)
    func `a conversation goes as it is written down`(name: String) throws {
        let url = StateVoteTests.folder.appending(path: name)
        let text = try String(contentsOf: url, encoding: .utf8)
        var conversation = Conversation()
        let found = try conversation.play(text)
        if ProcessInfo.processInfo.environment["THALWEG_REWRITE"] == "1" {
            try found.write(to: url, atomically: true, encoding: .utf8)
        }
        #expect(found == text)
    }
}

/// One member's part in a conversation.
private struct Conversation {
    private var vote = StateVote(own: NodeID(1))
    private var members = ClusterConfiguration(voters: [NodeID(1), NodeID(2), NodeID(3)])
    /// As of the last committed entry, where that says something else.
    private var latest: ClusterConfiguration?
    private var applied = LogIndex.zero

    struct Unreadable: Error { var line: String }

    /// Plays the inputs of a text, and returns it with what followed.
    mutating func play(_ text: String) throws -> String {
        var result: [String] = []
        let outcomes = ["----", "nothing", "confirmed", "outvoted", "entry", "doubted", "split"]
        for line in text.split(separator: "\n", omittingEmptySubsequences: false).map(String.init) {
            guard !outcomes.contains(line.split(separator: " ").first.map(String.init) ?? "") else { continue }
            result.append(line)
            guard !line.isEmpty, !line.hasPrefix("#") else { continue }
            let verdicts = try take(line)
            guard let verdicts else { continue }
            result.append("----")
            result += verdicts.isEmpty ? ["nothing"] : verdicts.map(StateVoteTests.text)
        }
        return result.joined(separator: "\n")
    }

    private func index(_ word: Substring) throws -> LogIndex {
        guard let number = UInt64(word) else { throw Unreadable(line: String(word)) }
        return LogIndex(number)
    }

    private func nodes(_ words: ArraySlice<Substring>) -> [NodeID] {
        words.compactMap { UInt64($0).map { NodeID($0) } }
    }

    /// Nil for a line that only sets the scene.
    private mutating func take(_ line: String) throws -> [StateVote.Verdict]? {
        let words = line.split(separator: " ")
        switch words.first {
        case "voters": members.voters = nodes(words.dropFirst())
        case "latest": latest = ClusterConfiguration(voters: nodes(words.dropFirst()))
        case "outgoing": members.votersOutgoing = nodes(words.dropFirst())
        case "learners": members.learners = nodes(words.dropFirst())
        case "self": vote = StateVote(own: nodes(words[1...]).first ?? NodeID(1))
        case "applied": applied = try index(words[1])
        case "voided": vote.voided(try index(words[1]))
        case "replaced":
            vote.replaced(at: try index(words[1]))
            applied = try index(words[1])
        case "reached":
            applied = try index(words[1])
            return vote.reached(applied, members: members, digest: StateVoteTests.digest(words[2]))
        case "blocked": return vote.blocked(at: try index(words[1]), members: members, latest: latest ?? members)
        case "from":
            let finding: StateReport.Finding =
                words[3] == "cannot" ? .inapplicable : .digest(StateVoteTests.digest(words[3]))
            let report = StateReport(index: try index(words[2]), finding: finding)
            let sender = nodes(words[1...1])[0]
            return vote.received(report, from: sender, members: members, latest: latest ?? members, applied: applied)
        default: throw Unreadable(line: line)
        }
        return nil
    }
}

extension StateVoteTests {
    fileprivate static func digest(_ word: Substring) -> StateDigest {
        StateDigest(high: 0, low: word.utf8.reduce(0) { $0 << 8 | UInt64($1) })
    }

    fileprivate static func text(_ verdict: StateVote.Verdict) -> String {
        switch verdict {
        case .confirmed(let index): "confirmed at \(index)"
        case .outvoted(let index, let others):
            "outvoted at \(index) by \(others.map { "\($0)" }.joined(separator: " "))"
        case .mustVoid(let index): "entry \(index) must be voided"
        case .doubted(let index): "doubted at \(index)"
        case .split(let index): "split at \(index)"
        }
    }
}
