import Alarms
import Foundation
import OutboundHTTP
import Testing

@testable import AlarmsFeature

@Suite struct AlarmSettingsTests {
    @Test func `the example has a channel of every type`() throws {
        let path = URL(filePath: #filePath).appending(path: "../../../../cluster/monitoring/alarms.json").standardized
        let text = try String(contentsOf: path, encoding: .utf8)
            .replacingOccurrences(of: "CHANGE-ME", with: String(repeating: "A", count: 32))

        #expect(try AlarmSettings(parsing: Array(text.utf8)).policy.routes.count == 6)
    }

    @Test(arguments: [
        (#"{"channels":[{"name":"a","type":"syslog"}]}"#, false), (#"{"consoleUrl":"https://a"}"#, true),
        (#"{"channels":[{"name":"a","type":"teams","url":"https://a"}]}"#, true),
    ])
    func `what the previous release refuses is an addition`(text: String, isAdded: Bool) throws {
        #expect((try AlarmSettings(parsing: Array(text.utf8)).addition != nil) == isAdded)
    }

    @Test(arguments: [
        (#""type":"pigeon""#, "type 'pigeon' is unknown"),
        (#""type":"syslog","minSeverity":"info""#, "The setting 'minSeverity'"),
        (#""type":"syslog","repeatSeconds":0"#, "from 1 to"),
        (#""type":"syslog"},{"name":"a","type":"syslog""#, "defined twice"),
        (#""type":"webhook","url":"https://a""#, "'secret' of channel 1 is missing"),
        (#""type":"webhook","url":"https://a","secret":"hunter2""#, "Base64"),
        (#""type":"dead-man","url":"file:///hunter2""#, "starts with http://"),
        (#""type":"command","command":["page"]"#, "absolute path"),
        (#""type":"mail","url":"smtp://a","from":"a@b\r\nBcc:c","to":["a@b"]"#, "an e-mail address"),
        (
            #""type":"mail","url":"smtp://a","from":"a@b","to":["a@b"],"tls":false,"password":"hunter2""#,
            "only with TLS"
        ),
    ])
    func `a mistake is named, and no secret with it`(members: String, complaint: String) throws {
        let bytes = Array(#"{"channels":[{"name":"a",\#(members)}]}"#.utf8)

        let failure = try #require(throws: ChannelFailure.self) { try AlarmSettings(parsing: bytes) }

        #expect(failure.description.contains(complaint) && !failure.description.contains("hunter2"), "\(failure)")
    }

    @Test(arguments: [
        ("8.8.8.8", true), ("172.32.0.1", true), ("2001:4860::1", true), ("10.1.2.3", true), ("10.2.0.1", false),
        ("127.0.0.1", false), ("0.0.0.0", false), ("169.254.169.254", false), ("172.31.255.255", false), ("::1", false),
        ("::ffff:127.0.0.1", false), ("fe80::1", false), ("fd00::1", false), ("64:ff9b::a00:1", false),
    ])
    func `private addresses are refused unless they are listed`(address: String, isPermitted: Bool) throws {
        var bytes = [UInt8](repeating: 0, count: address.contains(":") ? 16 : 4)
        inet_pton(bytes.count == 4 ? AF_INET : AF_INET6, address, &bytes)
        let listed = try #require(Network("10.1.0.0/16"))

        #expect(Network.permits(bytes, allowing: [listed]) == isPermitted)
    }
}
