/// Size limits for commands. A command's effects must fit into one log entry, so the receiving node rejects an
/// oversized payload before execution.
package enum CommandSize {
    /// Variables of one command, by number.
    package static let variableLimit = 10_000
    /// Variables of one command, by bytes of names and values.
    package static let variableBytes = 3 << 20
    /// Files of one deployment, by bytes of names and contents.
    package static let deploymentBytes = RequestSize.byteLimit

    static func refusal(of document: VariableDocument) -> Rejection? {
        guard document.entries.count <= variableLimit else {
            return Rejection(
                .invalidArgument,
                "A request takes at most \(variableLimit) variables, not \(document.entries.count). Put them into "
                    + "objects or lists"
            )
        }
        let found = document.byteCount
        guard found > variableBytes else { return nil }
        return Rejection(
            .invalidArgument,
            "A request takes variables of at most \(variableBytes) bytes, not \(found). Send less at once"
        )
    }

    static func refusal(of resources: [DeploymentResource]) -> Rejection? {
        let found = resources.byteCount
        guard found > deploymentBytes else { return nil }
        return Rejection(
            .invalidArgument,
            "A deployment takes files of at most \(deploymentBytes) bytes, not \(found). Deploy fewer files at once"
        )
    }
}

extension VariableDocument {
    var byteCount: Int { entries.reduce(0) { $0 + $1.name.utf8.count + $1.value.count } }
}

extension [DeploymentResource] {
    var byteCount: Int { reduce(0) { $0 + $1.name.utf8.count + $1.content.count } }
}
