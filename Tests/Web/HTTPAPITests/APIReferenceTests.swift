import Foundation
import Testing

@testable import HTTPAPI

@Suite struct APIReferenceTests {
    @Test func `the reference has a row for each of Thalweg's own operations, and for no other`() throws {
        let root = #filePath.split(separator: "/").dropLast(4).joined(separator: "/")
        let text = try String(contentsOfFile: "/\(root)/docs/reference/api.md", encoding: .utf8)
        let prefix = "/thalweg/v1"

        let listed = Set(text.matches(of: #/(?m)^\| `([A-Z]+) (/[^`? ]*)/#).map { "\($0.1) \(prefix)\($0.2)" })

        let operations = installedRoutes.filter {
            $0.pattern.hasPrefix(prefix) && !$0.pattern.hasSuffix("openapi.json")
        }
        let served = Set(operations.map(\.name))
        #expect(served.subtracting(listed).isEmpty, "add them to docs/reference/api.md")
        #expect(listed.subtracting(served).isEmpty)
    }
}
