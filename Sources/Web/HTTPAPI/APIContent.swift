/// Everything that a server serves: what the features declare, and the routes that every server has.
package struct APIContent: Sendable {
    let routes: [Route]
    let viewRules: [ViewRule]

    package init(routes: [Route], viewRules: [ViewRule] = []) {
        let own = OperationRoutes.routes + AboutRoutes.routes + OpenAPIDocument.routes + ConsoleRoutes.routes
        self.routes = routes + own + UnsupportedRoutes.routes(besides: routes)
        self.viewRules = viewRules
    }
}
