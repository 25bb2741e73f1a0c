import GRPCGateway
import Protobuf
import Testing

@Suite struct MessageFramingTests {
    enum Outcome: Equatable {
        case message([UInt8], isCompressed: Bool = false)
        case refused(MessageFraming.Fault)
        /// Only the end of the request shows it.
        case incomplete
    }

    private static let long = [UInt8](repeating: 7, count: 300)
    private static let cases: [([UInt8], Outcome)] = [
        ([0, 0, 0, 0, 0], .message([])),
        ([0, 0, 0, 0, 2, 8, 1], .message([8, 1])),
        ([1, 0, 0, 0, 1, 9], .message([9], isCompressed: true)),
        ([0, 0, 0, 1, 44] + long, .message(long)),
        ([0, 0, 0, 1, 45], .refused(.tooLarge)),
        ([0, 255, 255, 255, 255], .refused(.tooLarge)),
        ([0, 0, 0, 0, 1, 8, 1], .refused(.notOneMessage)),
        ([0, 0, 0, 0, 0, 0, 0, 0, 0, 0], .refused(.notOneMessage)),
        ([], .incomplete),
        ([0, 0, 0, 0], .incomplete),
        ([0, 0, 0, 0, 2, 8], .incomplete),
    ]

    private static func read(_ parts: [ArraySlice<UInt8>], allowsCompression: Bool) -> Outcome {
        var framing = MessageFraming(limit: 300, allowsCompression: allowsCompression)
        do {
            for part in parts { try framing.append(part) }
        } catch {
            return .refused(error)
        }
        guard framing.isComplete else { return .incomplete }
        return .message(framing.bytes, isCompressed: framing.isCompressed)
    }

    /// In two parts at every byte, and byte by byte.
    private static func expect(_ body: [UInt8], _ outcome: Outcome, allowsCompression: Bool = true) {
        let splits = (0...body.count).map { [body[..<$0], body[$0...]] } + [body.map { [$0] }]
        for parts in splits { #expect(self.read(parts, allowsCompression: allowsCompression) == outcome) }
    }

    @Test(arguments: cases) func `a request is one message, wherever it is split`(body: [UInt8], outcome: Outcome) {
        Self.expect(body, outcome)
    }

    @Test func `a compressed message needs a known encoding`() {
        Self.expect([1, 0, 0, 0, 0], .refused(.unsupportedCompression), allowsCompression: false)
        Self.expect([0, 0, 0, 0, 0], .message([]), allowsCompression: false)
    }

    @Test func `each message of a response has its own prefix`() {
        var report = StandardHealthReport()
        report.status = .serving
        var body: [UInt8] = []
        MessageFraming.write(report, to: &body)
        MessageFraming.write(ZeebeEmpty(), to: &body)

        #expect(body == [0, 0, 0, 0, 2, 8, 1, 0, 0, 0, 0, 0])
    }
}
