package import CommandParsing
package import JSON

/// `--accept`, for the commands that give running instances another model.
package struct AcceptOption: ParsableArguments {
    @Option(
        name: .customLong("accept"),
        help: ArgumentHelp(
            "Accept a loss that a refusal names, such as COMP_UNMAPPED or COMP_UNMAPPED:deposit; repeatable.",
            valueName: "rule[:id]"
        )
    )
    package var names: [String] = []

    package init() {}

    /// The request's `accept`; nil without the option.
    package var value: JSONValue? { names.isEmpty ? nil : .array(names.map { .string($0) }) }
}
