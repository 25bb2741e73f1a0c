import Basics
import StateMachine

@testable import ProcessEngine

/// Permissions, rewinds and migrations by rule.
extension CodingSamples {
    private static let author = BatchAuthorRecord(operationKey: key, subject: text, groups: ["g"], roles: ["r"])

    private static var migration: RuleMigrationRecord {
        var record = RuleMigrationRecord(operationKey: key, actorID: "ada", reason: text, canary: 5, rate: 9)
        (record.request.processID, record.request.rules, record.request.allowsPast) = ("p", [text], true)
        record.rules = [CompiledMigrationRule(condition: text, definitionKey: other)]
        record.progress.counts[.denied] = 2
        record.progress.turn = MigrationTurn(rate: 3, isExclusive: true, migrationsLeft: 4)
        (record.progress.failureStop, record.progress.pause) = (7, .canary)
        return record
    }

    private static var acceptingMigration: RuleMigrationRecord {
        var record = migration
        record.request.accepted = "ORDER"
        return record
    }

    private static let checkedBatch = Command.CreateBatchOperation(.migrate, definitionKey: other, accepted: "")

    static var stateChangeEvents: [(name: String, event: any EventKind)] {
        [
            ("authorizationDecided", AuthorizationDecided(.init(key: key, actorID: text, rules: ["r"]))),
            ("batchAuthorNoted", BatchAuthorNoted(author)), ("batchAuthorRemoved", BatchAuthorRemoved(key)),
            ("reentryNoted", ReentryNoted(.init(elementInstanceKey: key, awaited: [other], compensations: [key]))),
            ("reentryRemoved", ReentryRemoved(key)), ("ruleMigrationAdded", RuleMigrationAdded(migration)),
            ("ruleMigrationAdvanced", RuleMigrationAdvanced(key: key, progress: migration.progress)),
            ("ruleMigrationRemoved", RuleMigrationRemoved(key)),
        ]
    }

    static var stateChangeCommands: [Command] {
        [
            Command(ChangeInstanceState(.rewind, of: key, reason: text)),
            Command(CreateRuleMigration(migration.request, reason: text, rate: 9)),
            Command(RehearseRuleMigration(migration.request, instances: [key, other])),
            Command(CreateRuleMigration(acceptingMigration.request, reason: text, rate: 9)),
            Command(RehearseRuleMigration(acceptingMigration.request, instances: [key])),
            .migrateInstance(key, to: other, [], accepting: ""), .createBatchOperation(checkedBatch),
            .rehearse(.init(key, checkedBatch)),
        ]
    }

    static var migrationTransfers: [InternalCommand] {
        let contents: [BatchTransfer] = [
            .details(key, author, migration), .details(key, nil, nil), .turn(key, migration.progress.turn),
            .turnEnded(key, isDone: true), .counts(key, migration.progress.counts),
            .details(key, nil, acceptingMigration), .items([], of: key, checkedBatch),
        ]
        return contents.map { .receive(.batch($0), sourceGroup: 1, sequence: 10) }
    }

    static var migrationForecast: Answer {
        .content(MigrationForecast(targets: [other], verdicts: [.init(key: key, rule: 1, message: text)]))
    }
}
