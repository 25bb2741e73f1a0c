import NIOHTTP1
import ProcessEngine

/// What the description of the API says of a route, beyond what the route says itself. A route without one fails a
/// test: give it a row in one of the tables beside this file, or call `described` on it.
struct RouteManual: Sendable {
    /// One way in which a request succeeds. Failures are all alike.
    struct Success: Sendable {
        var status = 200
        /// Nil without a body.
        var contentType: String?
        var shape = Shape.anything

        static let done = Success(status: 204)

        static func json(_ shape: Shape, status: Int = 200) -> Success {
            Success(status: status, contentType: "application/json", shape: shape)
        }

        static func other(_ contentType: String) -> Success { Success(contentType: contentType) }
    }

    /// For what is no part of the API: the console's files, and what only answers "not supported".
    static let unlisted = RouteManual("", answers: [])

    var summary: String
    /// Nil if the body is not read.
    var body: Shape?
    /// Parameters of the query, as an object. Those that the route declares are flags, unless they are here.
    var query: Shape
    var successes: [Success]

    init(_ summary: String, takes body: Shape? = nil, query: Shape = [:], answers: [Success] = [.done]) {
        self.summary = summary
        self.body = body
        self.query = query
        self.successes = answers
    }

    /// For a route that answers with JSON.
    init(_ summary: String, takes body: Shape? = nil, query: Shape = [:], gives: Shape, status: Int = 200) {
        self.init(summary, takes: body, query: query, answers: [.json(gives, status: status)])
    }

    static func search(_ view: View, _ summary: String? = nil, schema: SearchSchema? = nil) -> RouteManual {
        let isVariable = view == .variable || view == .clusterVariable
        return RouteManual(
            summary ?? "Search \(view.noun)s",
            takes: .search(schema ?? .of(view)),
            gives: .page(of: isVariable ? Shape.item(view).and(["isTruncated": .boolean]) : .item(view))
        )
    }

    var isListed: Bool { !self.successes.isEmpty }

    /// By the full name of the route. The tables name routes as `RouteNeed`'s do.
    static let all = Dictionary(
        uniqueKeysWithValues: [
            resources, instances, batches, work, settings, identities, server, cluster, alarms, console,
            schedules,
        ].joined().map { (Route.fullName($0.key), $0.value) }
    )
}

extension Route {
    /// The same route, with what the description says of it.
    func described(_ manual: RouteManual) -> Route {
        var route = self
        route.manual = manual
        return route
    }

    /// The plain search of a view, which describes itself.
    static func search(_ pattern: String, _ view: View, query: [String] = []) -> Route {
        var manual = RouteManual.search(view)
        manual.query = ["consistency?": OpenAPIDocument.consistency]
        return Route(.POST, pattern, query: query) { try await $0.search(view) }.described(manual)
    }

    /// The row of a view whose key ends the path, which describes itself.
    static func row(_ pattern: String, _ view: View) -> Route {
        let name = String(pattern.split(separator: "/").last?.dropFirst().dropLast() ?? "")
        return Route(.GET, pattern) { try await $0.row(view, key: name) }
            .described(RouteManual("Get one \(view.noun)", gives: .item(view)))
    }
}
