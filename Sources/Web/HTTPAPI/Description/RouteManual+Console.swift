/// What the console asks for beside the rest of the API.
extension RouteManual {
    /// Whatever the other cluster answers.
    private static let relayed = [Success.other("*/*")]

    static let console: [String: RouteManual] = [
        "GET ~/about": .init(
            "Get what this node says of itself, and what the caller may do",
            gives: [
                "version clusterId": .text, "nodeId": .integer, "name colour": .text.orNull, "addresses": [.text],
                "hasLogin hasTenants": .boolean,
                "caller": [
                    "username": .text.orNull, "isAdministrator": .boolean, "tenantIds": [.text],
                    "permissions": [["resourceType permissionType": .text, "resourceIds": [.text]]],
                ],
            ]
        ),
        "GET ~/nodes/{nodeId}": .init(
            "Get a node's disk, memory and the expiry of its certificates",
            gives: [
                "nodeId": .integer, "startedAt": .date, "certificatesExpireAt": .date.orNull,
                "diskAvailableBytes diskTotalBytes memoryResidentBytes memoryLimitBytes": .integer.orNull,
            ]
        ),
        "GET ~/nodes/{nodeId}/log": .init(
            "Get a node's latest log lines",
            query: ["after?": .integer(from: 0)],
            gives: ["items": [["number": .integer, "level text": .text]]]
        ),
        "GET ~/events": .init(
            "Follow which instances change",
            query: ["instance? process? kind? tenant?": .text],
            answers: [.other("text/event-stream")]
        ),
        "GET ~/fleet": .init(
            "List the other clusters that this node reaches",
            gives: ["allowed": [.text], "items": [["name": .text, "colour": .text.orNull, "addresses": [.text]]]]
        ),
        "PUT ~/fleet/{name}": .init(
            "Add another cluster, or replace one",
            takes: ["addresses": [.text], "token? colour? authority?": .text]
        ),
        "DELETE ~/fleet/{name}": .init("Remove another cluster"),
        "GET ~/fleet/{name}/relay": .init("Pass on the GET that the header Thalweg-Request names", answers: relayed),
        "POST ~/fleet/{name}/search": .init("Pass on the search that Thalweg-Request names", answers: relayed),
        "POST ~/fleet/{name}/relay": .init("Pass on the request that Thalweg-Request names", answers: relayed),
    ]
}
