import Gateway
package import HTTPAPI
package import ProcessEngine

/// Recovers the result of an instance that ended before its creation was retried. Only history still has it.
extension Call {
    /// The result of an awaited creation, read from history if the engine no longer has it.
    ///
    /// - Throws: `Problem`; 504 with the instance's key if its outcome is unknown.
    package func awaited(_ command: Command.CreateInstance, _ answer: Answer) async throws -> Answer {
        guard let key = answer.instanceOfLostResult else { return answer }
        let view = View.processInstance
        guard let row = try? await self.queries({ try await $0.row(view, key: key, consistency: $1) }),
            case .text(let state) = row.values[view.position("state")]
        else { throw Self.deadlineExceeded("it cannot be read now", key) }
        guard state != "TERMINATED" else {
            throw Self.rejected(
                Rejection(.invalidState, "Process instance \(key) was terminated before it completed"),
                Command.CreateInstance.name
            )
        }
        let names = command.awaitedResult?.fetchVariables ?? []
        guard state == "COMPLETED", let variables = try? await self.variables(of: key, only: names),
            case .integer(let definition) = row.values[view.position("processDefinitionKey")],
            case .text(let processID) = row.values[view.position("processDefinitionId")],
            case .integer(let version) = row.values[view.position("processDefinitionVersion")]
        else { throw Self.deadlineExceeded("it cannot be read now", key) }
        return .instanceCreated(
            .init(
                processInstanceKey: key,
                definitionKey: Key(rawValue: definition),
                processID: processID,
                version: Int32(clamping: version),
                tenantID: command.tenantID,
                tags: command.tags,
                businessID: command.businessID,
                variables: VariableDocument(variables)
            )
        )
    }

    /// Variables of the process scope, by name; all of them if none is named.
    private func variables(of instance: Key, only names: [String]) async throws -> [VariableDocument.Entry] {
        let (view, wanted) = (View.variable, Set(names.map { Array($0.utf8) }))
        let (name, value) = (view.position("name"), view.position("value"))
        let filter = SearchFilter.all(["processInstanceKey", "scopeKey"].map { view.equals($0, .key(instance)) })
        var (entries, byteCount) = ([VariableDocument.Entry](), 0)
        try await self.forEachRow(of: view, filter) { row in
            guard case .text(let name) = row.values[name], case .text(let value) = row.values[value],
                wanted.isEmpty || wanted.contains(Array(name.utf8))
            else { return }
            byteCount += name.utf8.count + value.utf8.count
            guard byteCount <= ChunkedPage.pageBytes else { throw ChunkedPage.tooLarge }
            entries.append(VariableDocument.Entry(name: name, value: Array(value.utf8)))
        }
        return entries.sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }
    }
}
