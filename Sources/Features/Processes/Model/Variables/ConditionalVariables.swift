import Records

extension EngineCommands {
    static let conditionalVariables: [any CommandKind.Type] = [ConditionalVariables.self]
}

extension Command {
    /// - Parameter seen: the values that the client has read. An empty one stands for a variable that did not exist.
    package static func setVariables(
        scope: Key,
        variables: VariableDocument,
        isLocal: Bool,
        wantsKey: Bool,
        basedOn seen: VariableDocument
    ) -> Command {
        let change = SetVariables(scope: scope, variables: variables, isLocal: isLocal, wantsKey: wantsKey ? true : nil)
        return seen.isEmpty ? Command(change) : Command(ConditionalVariables(change: change, seen: seen))
    }
}

/// Sets variables unless some have other values than the client has seen.
struct ConditionalVariables: EngineCommand, FieldCoded, Hashable {
    static let number: UInt16 = 6_310
    static let name = "SET_VARIABLES_IF_UNCHANGED"
    static let blank = Self()

    var change = Command.SetVariables()
    var seen = VariableDocument()

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("basedOn", &seen)
        try change.fields(&visitor)
    }

    var document: VariableDocument? { change.variables }
    var byteCount: Int { change.byteCount + seen.byteCount }
    var culprit: Culprit { change.culprit }

    func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        if let element = try execution.state.elementInstance(change.scope), !element.state.isFinal {
            let scopes = change.isLocal ? [element.key] : try execution.scopeChain(element)
            for entry in seen.entries {
                let found = try scopes.compactMap {
                    try execution.state.variable(entry.name, scope: $0, processInstance: element.processInstanceKey)
                }
                guard (found.first?.shownValue ?? []) == entry.value else {
                    throw Rejection(
                        .invalidState,
                        "The variable '\(entry.name.prefix(100))' was changed meanwhile. Read it, and save again"
                    )
                }
            }
        }
        return try change.execute(in: execution, as: request)
    }
}
