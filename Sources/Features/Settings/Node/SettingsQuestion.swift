import Basics
import Node
import Records

/// Asks a node what it runs with. Both directions are JSON, so that later releases can add members.
struct SettingsQuestion: Codable, Sendable {
    struct Answer: Codable, Sendable {
        var report: NodeReport
        /// Only if asked for, and if the node has a copy.
        var settings: StoredSettings?
        /// Why the node could not start with the candidate.
        var objection: String?
        /// Why it could not if the changed values overrode its own.
        var trialObjection: String?
        /// Of the trial, and what the candidate would delete.
        var warnings: [String]?
        var deletions: [String]?
        /// Whether the node could not take over all that is committed in time.
        var isBehind: Bool?
        /// Whether it keeps the feature level down.
        var keepsLevel: Bool?
    }

    /// Whether the node first takes over all that is committed.
    var isFresh = false
    var wantsSettings = false
    /// Settings that are about to be saved.
    var candidate: StoredSettings?
    /// Those of the candidate's entries that are new.
    var changed: [StoredSettings.Entry] = []
    /// The settings that are set or unset, which the nodes of `site` try.
    var names: [String]?
    var site: String?
}

extension SettingsQuestion: PeerRequest {
    static let kind: UInt8 = 130

    // Texts, numbers and lists always encode.
    func write(to writer: inout ByteWriter) { writer.write((try? json()) ?? []) }
    init(from reader: inout ByteReader, group: GroupID) throws { try self.init(json: reader.byteArray()) }

    func write(answer: Answer, to writer: inout ByteWriter) {
        writer.append(contentsOf: (try? answer.json()) ?? [])
    }

    func answer(from reader: inout ByteReader) throws -> Answer { try Answer(json: reader.rest()) }
}
