package import RaftCore

/// A classic mistake, planted to prove that the default scenario finds it.
package enum Defect: String, CaseIterable, Hashable, Sendable {
    // In the consensus core.
    case voteNotPersisted = "vote-not-persisted"
    case voteSentBeforePersisted = "vote-sent-before-persisted"
    case entriesAcknowledgedBeforePersisted = "entries-acknowledged-before-persisted"
    case ownEntriesCountedBeforePersisted = "own-entries-counted-before-persisted"
    case leadsBeforeOwnVotePersisted = "leads-before-own-vote-persisted"
    case readsBeforeCommitInTerm = "reads-before-commit-in-term"
    case truncatesOnMatch = "truncates-on-match"
    case commitsEarlierTermsByCounting = "commits-earlier-terms-by-counting"
    case jointQuorumOfUnion = "joint-quorum-of-union"
    case jointQuorumOfIncomingHalf = "joint-quorum-of-incoming-half"
    case learnersInQuorum = "learners-in-quorum"
    case votesForShorterLogs = "votes-for-shorter-logs"
    case staleAcknowledgements = "stale-acknowledgements"
    case changesAppliedAtAppend = "changes-applied-at-append"
    case heartbeatsCommitUnmatchedEntries = "heartbeats-commit-unmatched-entries"
    case staleTermsAccepted = "stale-terms-accepted"
    // In the host.
    case noSync = "no-sync"
    /// What is read at open counts as synced.
    case cacheTrustedAtOpen = "cache-trusted-at-open"
    /// What is read at open is synced, but not written again: pages that the system gave up on stay lost.
    case givenUpPagesTrusted = "given-up-pages-trusted"
    case appliedIndexApart = "applied-index-apart"
    case identityReused = "identity-reused"
    case snapshotNotDurable = "snapshot-not-durable"
    case snapshotRacesApply = "snapshot-races-apply"
    case compactsBeyondDurable = "compacts-beyond-durable"
    case dispatchesBeforeCommit = "dispatches-before-commit"
    case wallClockTime = "wall-clock-time"
    case unboundedInstances = "unbounded-instances"
    // In the state machine and its answers.
    case sessionsLostInSnapshot = "sessions-lost-in-snapshot"
    case noDeduplication = "no-deduplication"
    case answersBeforeCommit = "answers-before-commit"
    case deposedLeaderAnswers = "deposed-leader-answers"
    case staleReadAfterPause = "stale-read-after-pause"
    case readsBeforeApplied = "reads-before-applied"
    // In what whole nodes promise about repeated requests.
    case keysDroppedEarly = "keys-dropped-early"
    case deploymentsForgotten = "deployments-forgotten"
    case activationsRepeatedBlindly = "activations-repeated-blindly"
    case awaitedResultsDropped = "awaited-results-dropped"
    // In how whole nodes keep their deadlines, their turns and what they know of each other.
    case deadlinesWaitForDisk = "deadlines-wait-for-disk"
    case batchesWithoutEnd = "batches-without-end"
    case crashMarksForgottenEarly = "crash-marks-forgotten-early"
    case promotionInOneGroup = "promotion-in-one-group"
    case logCutUnderSnapshot = "log-cut-under-snapshot"
    case gapInEventStream = "gap-in-event-stream"
    // In how whole nodes settle whose state is right.
    case leaderDigestIsTruth = "leader-digest-is-truth"
    case damagedStateServes = "damaged-state-serves"
    case repairedStateNotCompared = "repaired-state-not-compared"
    case voidsWithoutMajority = "voids-without-majority"
    case checkVotesCountedTwice = "check-votes-counted-twice"
    case pageSumsSkipped = "page-sums-skipped"
    // In what several groups do together.
    case addedGroupsNotSearched = "added-groups-not-searched"
    /// Each group looks for the place of a cursor as if the row were its own.
    case cursorsOfOneGroup = "cursors-of-one-group"
    case lastOccurrenceDropped = "last-occurrence-dropped"

    /// Those that only a host of whole nodes can make.
    package static let ofWholeNodes: Set<Defect> = [
        .dispatchesBeforeCommit, .wallClockTime, .keysDroppedEarly, .deploymentsForgotten,
        .activationsRepeatedBlindly, .awaitedResultsDropped, .givenUpPagesTrusted, .unboundedInstances,
        .deadlinesWaitForDisk, .batchesWithoutEnd, .crashMarksForgottenEarly, .promotionInOneGroup,
        .logCutUnderSnapshot, .leaderDigestIsTruth, .damagedStateServes, .repairedStateNotCompared,
        .voidsWithoutMajority, .checkVotesCountedTwice, .gapInEventStream, .pageSumsSkipped, .addedGroupsNotSearched,
        .cursorsOfOneGroup, .lastOccurrenceDropped,
    ]

    /// What it switches on in the core; empty for a defect of the host.
    package var planted: PlantedDefects {
        switch self {
        case .voteNotPersisted: .voteNotPersisted
        case .voteSentBeforePersisted: .voteSentBeforePersisted
        case .entriesAcknowledgedBeforePersisted: .entriesAcknowledgedBeforePersisted
        case .ownEntriesCountedBeforePersisted: .ownEntriesCountedBeforePersisted
        case .leadsBeforeOwnVotePersisted: .leadsBeforeOwnVotePersisted
        case .readsBeforeCommitInTerm: .readsBeforeCommitInTerm
        case .truncatesOnMatch: .truncatesOnMatch
        case .commitsEarlierTermsByCounting: .commitsEarlierTermsByCounting
        case .jointQuorumOfUnion: .jointQuorumOfUnion
        case .jointQuorumOfIncomingHalf: .jointQuorumOfIncomingHalf
        case .learnersInQuorum: .learnersInQuorum
        case .votesForShorterLogs: .votesForShorterLogs
        case .staleAcknowledgements: .staleAcknowledgements
        case .changesAppliedAtAppend: .changesAppliedAtAppend
        case .heartbeatsCommitUnmatchedEntries: .heartbeatsCommitUnmatchedEntries
        case .staleTermsAccepted: .staleTermsAccepted
        default: []
        }
    }
}

extension Set<Defect> {
    /// What is switched on in the core.
    package var planted: PlantedDefects { self.reduce(into: []) { $0.formUnion($1.planted) } }
}
