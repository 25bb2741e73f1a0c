import Basics
import FeatureKit
import Gateway
package import HTTPAPI
import JSON

/// What Camunda Process Test calls at a server's monitoring address. Only `serve --test-mode` installs it.
package struct TestModeFeature: Feature {
    /// Ten thousand years in milliseconds, so that no sum overflows.
    private static let longestStep: Int64 = 315_600_000_000_000

    package init() {}

    /// They refuse any query, because `?dryRun=true` must not purge.
    package var routes: [Route] {
        [
            Route(.GET, "/actuator/clock", "Get the time", needs: .open, answers: []) { call in
                Self.clock(try await call.testServer.date())
            },
            Route(
                .POST,
                "/actuator/clock/add",
                "Move the clock",
                needs: .open,
                takes: ["offsetMilli": .integer],
                answers: []
            ) { call in
                let offset = try call.object().requiredInteger("offsetMilli", in: -Self.longestStep...Self.longestStep)
                return Self.clock(try await call.testServer.moveClock(by: offset))
            },
            Route(.DELETE, "/actuator/clock", "Reset the clock with the next purge", needs: .open, answers: []) {
                call in
                var response = Self.clock(try await call.testServer.date())
                response.status = 202
                return response
            },
            Route(.POST, "/actuator/cluster/purge", "Delete all data", needs: .open, body: .ignored, answers: []) {
                call in
                let number = try await call.testServer.purge()
                return .object { $0.member("changeId", number) }
            },
        ].map(\.withStrictQuery)
    }

    private static func clock(_ date: Int64) -> Response {
        .object { writer in
            writer.member("instant", DateTime.text(date))
            writer.member("epochMilli", date)
        }
    }
}

extension Call {
    fileprivate var testServer: TestServer { self.services.required(TestServer.self) }
}
