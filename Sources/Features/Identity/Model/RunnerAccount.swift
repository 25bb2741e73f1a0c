/// The account of the package's runners.
package enum RunnerAccount {
    /// Its permissions on all resources of a type, beside the role `worker`.
    package static let grants: [(type: String, permissions: [String])] = [
        ("SECRET", ["REVEAL"]), ("DOCUMENT", ["CREATE", "READ", "DELETE"]), ("MESSAGE", ["CREATE"]),
        ("PROCESS_DEFINITION", ["CREATE_PROCESS_INSTANCE"]),
    ]

    /// A token's name, before the id of the node on whose machine it is.
    package static let tokenNamePrefix = "runner of node "

    /// Where a new installation leaves its runner's token, until the server has registered it.
    package static func tokenFile(beside data: String) -> String { data + ".runner-token" }
}
