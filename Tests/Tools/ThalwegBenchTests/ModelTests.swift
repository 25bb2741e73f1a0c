import ProcessKit
import Testing

@testable import thalweg_bench

@Suite
struct ModelTests {
    private static var examplePath: String {
        let root = #filePath.split(separator: "/").dropLast(4).reduce("") { $0 + "/" + $1 }
        return root + "/docs/examples/one-task.bpmn"
    }

    @Test func `process and job type are read from the example`() throws {
        let model = try Model(path: Self.examplePath)

        #expect(model.processID == "one-task")
        #expect(model.jobType == "work")
    }

    @Test func `a copy has other names everywhere`() throws {
        let copy = try Model(path: Self.examplePath).copy(named: "waiting")

        #expect(copy.text.contains("<bpmn:process id=\"one-task-waiting\""))
        #expect(copy.text.contains("bpmnElement=\"one-task-waiting\""))
        #expect(copy.text.contains("type=\"work-waiting\""))
        #expect(!copy.text.contains("\"one-task\""))
    }

    @Test func `a typical order gets its message after five tasks and ends after ten`() throws {
        let orders = OpenOrders(TypicalProcess.model, RequestWriter(Endpoint(port: 1)))
        let creation = orders.open(startTime: 7)
        var steps: [String] = []

        for job in 1...TypicalProcess.tasks {
            let answer = Array(#"{"jobKey":"\#(job)",""#.utf8) + creation
            let keys = try answer.withUnsafeBytes { try orders.jobs(in: $0) }
            let key = try #require(keys.first)
            switch try orders.complete(job: key) {
            case .task: break
            case .message: steps.append("message after \(job)")
            case .end(let startTime): steps.append("end after \(job), begun at \(startTime)")
            }
        }

        #expect(steps == ["message after 5", "end after 10, begun at 7"])
        #expect((2_000...2_100).contains(TypicalProcess.variables.utf8.count))
    }

    @Test func `keys are found behind their member's name alone`() {
        let text = #"{"jobs":[{"jobKey":"12","x":"\"jobKey\":\"7\""},{"jobKey":"4503599627370497"},{"jobKey":""}]}"#
        var keys: [Int64] = []

        Array(text.utf8).withUnsafeBytes { bytes in
            ByteSearch.integers(after: "\"jobKey\":\"", in: bytes) { keys.append($0) }
        }

        #expect(keys == [12, 4_503_599_627_370_497])
    }
}
