import Basics
import Foundation
import Testing

@testable import HTTPAPI

@Suite struct OperationListTests {
    private static let file = URL(filePath: #filePath).appending(path: "../../../Data/operations.tsv").standardized

    @Test func `every documented operation is there, if only to say that it is not supported`() throws {
        // given
        let table = RouteTable(installedRoutes)
        let lines = try String(contentsOf: Self.file, encoding: .utf8).split(separator: "\n").dropFirst()
        #expect(lines.count > 200)

        for line in lines {
            // when
            let columns = line.split(separator: "\t", omittingEmptySubsequences: false)
            let method = RequestMethod(rawValue: String(columns[0]))
            let segments = columns[1].split(separator: "/").map { $0.hasPrefix("{") ? "1" : $0 }
            // A few concern the whole cluster and have a path of their own.
            let prefix = segments.prefix(2) == ["cluster", "v2"] ? "/" : "/v2/"
            let match = table.match(method, (prefix + segments.joined(separator: "/"))[...])

            // then
            guard case .found = match else {
                Issue.record("Expected a route for \(columns[0]) \(columns[1]), but got \(match)")
                continue
            }
        }
    }
}
