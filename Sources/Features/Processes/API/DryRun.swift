import Gateway
import HTTPAPI
import JSON
import ProcessEngine

/// Dry runs (`?dryRun=true`), which Camunda 8 does not have.
extension Call {
    /// The number of a batch operation's items that a dry run tries.
    private static let triedItems = 250

    /// Responds with the effect that a change would have on one instance.
    func rehearse(_ change: Command.RehearseChange) async throws -> Response {
        guard let forecast = try await self.submit(.rehearse(change)).forecast else {
            throw Self.unexpectedAnswer(Command.RehearseChange.name)
        }
        return .object { writer in
            writer.member("dryRun", true)
            writer.stringsMember("activated", forecast.activated)
            writer.stringsMember("terminated", forecast.terminated)
            writer.objects("migrated", forecast.migrated) { writer, mapping in
                writer.member("sourceElementId", mapping.sourceID)
                writer.member("targetElementId", mapping.targetID)
            }
            writer.objects("incidents", forecast.incidents) { writer, incident in
                writer.member("elementId", incident.elementID)
                writer.member("errorMessage", incident.message)
            }
            writer.member("endsProcessInstance", forecast.endsInstance)
            writer.stringsMember("warnings", forecast.warnings)
        }
    }

    /// Reports how many items a batch operation would have, and which of the first ones would fail.
    func rehearse(
        _ operation: Command.CreateBatchOperation,
        on items: [BatchItem],
        of total: SearchPage
    ) async throws -> Response {
        let tried = items.prefix(Self.triedItems)
        var failures: [(item: BatchItem, reason: String)] = []
        var warnings: Set<String> = []
        for item in tried {
            let options = RequestOptions(timeout: self.limits.commandTimeout)
            let command = self.signed(.rehearse(.init(item.key, operation)))
            let outcome = await self.backend.commands.submit(command, options: options)
            let answer = try Self.answer(outcome)
            if case .rejected(let rejection) = answer { failures.append((item, rejection.reason)) }
            warnings.formUnion(answer.forecast?.warnings ?? [])
        }
        return .object { writer in
            writer.member("dryRun", true)
            writer.member("batchOperationType", operation.kind.word)
            writer.member("operationsTotalCount", total.totalItems)
            writer.member("hasMoreTotalItems", total.hasMoreTotalItems)
            writer.member("triedCount", tried.count)
            writer.objects("failures", failures) { writer, entry in
                let (item, reason) = entry
                writer.keyMember("itemKey", item.key)
                writer.keyMember("processInstanceKey", item.processInstanceKey)
                writer.member("errorMessage", reason)
            }
            writer.stringsMember("warnings", warnings.sorted())
        }
    }
}

extension Answer.ChangeForecast {
    fileprivate var warnings: [String] {
        if let findings { return findings.split(separator: "\n").map(String.init) }
        return (lostUndo?.elementIDs ?? []).map {
            "'\($0)' has completed in an open region or with a compensation handler, and will no longer be undone. To "
                + "keep that, map it to an activity with a compensation handler"
        }
    }
}
