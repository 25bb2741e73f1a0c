import Alarms
import BPMNModel
import Basics
import Identity
import Records
import StateMachine

@testable import ProcessEngine

/// The answers and receipts of the engine.
extension CodingSamples {
    static let answers: [Answer] = [
        .deployed(.init(key: key, tenantID: "t", processes: [], files: [file])),
        .done, .content(Answer.Evaluation(value: [0x31], warnings: [text])), .content(Answer.Redirection(to: 4)),
        .deployed(
            .init(
                key: key,
                tenantID: "t",
                processes: [
                    .init(definitionKey: other, processID: "p", version: 2, resourceName: "r", tenantID: "t")
                ]
            )
        ),
        .instanceCreated(
            .init(
                processInstanceKey: key,
                definitionKey: other,
                processID: "p",
                version: 1,
                tenantID: "t",
                tags: ["a"],
                businessID: "b",
                variables: variables
            )
        ),
        .instanceCreated(
            .init(
                processInstanceKey: key,
                definitionKey: other,
                processID: "p",
                version: 1,
                tenantID: "t",
                tags: [],
                businessID: nil
            )
        ),
        .jobsActivated([]),
        .jobsActivated([
            .init(
                key: key,
                type: "w",
                processInstanceKey: other,
                rootProcessInstanceKey: key,
                definitionKey: other,
                processID: "p",
                version: 1,
                elementID: "e",
                elementInstanceKey: key,
                customHeaders: [123, 125],
                worker: "w",
                retries: 3,
                deadline: 4,
                variables: variables,
                tenantID: "t",
                tags: ["a"],
                priority: -1,
                businessID: nil,
                lease: "l"
            )
        ]),
        .made(key: key, tenantID: "t"),
        .messageCorrelated(key: key, tenantID: "t", processInstanceKey: other), .rejected(rejection),
        .resultLost(key),
        .conditionsEvaluated(key: key, tenantID: "t", instances: [.init(definitionKey: other, instanceKey: key)]),
        migrationForecast,
    ]

    static let receipts: [Receipt] = [
        .done, .deployment(key, definitions: [other, key], transfer: 3),
        .deployment(key, definitions: [], transfer: nil), .jobs([.init(job: key, number: 2)]),
        .instance(key, definition: other), .made(key), .correlation(message: key, processInstance: other),
        .evaluation(key, instances: [(other, key)]),
    ]
}
