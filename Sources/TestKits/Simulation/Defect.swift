/// A classic bug, planted to prove that a scenario finds it. The simulated host plants it, never the product's code.
package enum Defect: String, CaseIterable, Hashable, Sendable {
    // In the consensus core (`CorePlants`).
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
    /// Data read at open is assumed to be synced.
    case cacheTrustedAtOpen = "cache-trusted-at-open"
    /// Data read at open is synced but not rewritten, so pages that the kernel gave up on stay lost.
    case givenUpPagesTrusted = "given-up-pages-trusted"
    case appliedIndexApart = "applied-index-apart"
    case identityReused = "identity-reused"
    case snapshotNotDurable = "snapshot-not-durable"
    case snapshotRacesApply = "snapshot-races-apply"
    case compactsBeyondDurable = "compacts-beyond-durable"
    case dispatchesBeforeCommit = "dispatches-before-commit"
    case wallClockTime = "wall-clock-time"
    case unboundedInstances = "unbounded-instances"
    // In the state machine and its responses.
    case sessionsLostInSnapshot = "sessions-lost-in-snapshot"
    case noDeduplication = "no-deduplication"
    case answersBeforeCommit = "answers-before-commit"
    case deposedLeaderAnswers = "deposed-leader-answers"
    case staleReadAfterPause = "stale-read-after-pause"
    case readsBeforeApplied = "reads-before-applied"
    // In how whole nodes handle repeated requests.
    case keysDroppedEarly = "keys-dropped-early"
    case deploymentsForgotten = "deployments-forgotten"
    case activationsRepeatedBlindly = "activations-repeated-blindly"
    case awaitedResultsDropped = "awaited-results-dropped"
    // In how whole nodes handle deadlines, scheduling and their knowledge of each other.
    case deadlinesWaitForDisk = "deadlines-wait-for-disk"
    case batchesWithoutEnd = "batches-without-end"
    case crashMarksForgottenEarly = "crash-marks-forgotten-early"
    case promotionInOneGroup = "promotion-in-one-group"
    case logCutUnderSnapshot = "log-cut-under-snapshot"
    case gapInEventStream = "gap-in-event-stream"
    /// A node compares its corrected date with its peers, but leads with that of its start.
    case dateOfStartKept = "date-of-start-kept"
    /// A node takes itself for a majority when it judges its date.
    case dateConfirmedAlone = "date-confirmed-alone"
    /// `can-stop` relies on heartbeats from before the question.
    case stopsWithoutProbes = "stops-without-probes"
    // In how whole nodes decide whose state is correct (`NodeWorld+Plants`).
    case leaderDigestIsTruth = "leader-digest-is-truth"
    case damagedStateServes = "damaged-state-serves"
    case repairedStateNotCompared = "repaired-state-not-compared"
    case voidsWithoutMajority = "voids-without-majority"
    case checkVotesCountedTwice = "check-votes-counted-twice"
    case pageSumsSkipped = "page-sums-skipped"
    // In the cooperation of several groups.
    case addedGroupsNotSearched = "added-groups-not-searched"
    /// Each group resolves a cursor as if the row were its own.
    case cursorsOfOneGroup = "cursors-of-one-group"
    case lastOccurrenceDropped = "last-occurrence-dropped"

    /// Those that the scenario `raft` plants; `node` plants the others.
    package static let ofCore = Array(Self.allCases.prefix { $0 != .noSync })
}
