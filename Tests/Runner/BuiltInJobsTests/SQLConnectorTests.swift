import JSON
import JobKit
import Testing

@testable import BuiltInJobs

@Suite struct SQLConnectorTests {
    /// Without an `sslmode`, a connection verifies every server on another machine.
    @Test(
        arguments: [
            ("POSTGRESQL", "db/a?user=a", nil),
            ("POSTGRESQL", "db/a?user=a&sslmode=prefer", "prefer"),
            ("POSTGRESQL", "db/a?user=a&ssl=false", "prefer"),
            ("MYSQL", "db/a?user=a", nil),
            ("MYSQL", "db/a?user=a&sslMode=DISABLED", "prefer"),
            ("MYSQL", "db/a?user=a&sslmode=require", "require"),
            ("MYSQL", "db/a?user=a&useSSL=false", "prefer"),
            ("MYSQL", "db/a?user=a&useSSL=true", "verify-full"),
            ("MYSQL", "localhost/a?user=a&useSSL=true", "require"),
            ("MSSQL", "db;databaseName=a;user=a;encrypt=false;trustServerCertificate=true", "prefer"),
            ("MSSQL", "db;databaseName=a;user=a;trustServerCertificate=true", "require"),
        ] as [(String, String, String?)]
    )
    func `only the model weakens the check of the server`(_ product: String, _ address: String, _ mode: String?) throws
    {
        let text = #"{"database":"\#(product)","connection":{"uri":"jdbc:a://\#(address)"},"data":{"query":"a"}}"#
        let attempt = Attempt(jobKey: "1", number: 1, idempotencyKey: "", leaseEnd: .max)

        let request = try SQLRequest(JSONParser.parse(Array(text.utf8)), attempt)

        #expect(request.connection.settings["sslmode"] == mode)
    }
}
