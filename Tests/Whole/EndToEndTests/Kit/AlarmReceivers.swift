import Foundation
import JSON
import ProcessKit
import Testing

/// A web server that verifies signatures, mail servers and a syslog socket, in a process that goes with this value.
struct AlarmReceivers {
    private static let secret = "whsec_" + Data("the key that tests sign with".utf8).base64EncodedString()

    private let folder: String
    private let process: ChildProcess

    init(in folder: String) async throws {
        self.folder = folder
        let script = "\(Locations.package)/Tests/Whole/EndToEndTests/Python/alarm_receivers.py"
        process = try ChildProcess(
            [Locations.python, script, folder, Self.secret],
            input: .pipe,
            output: .file("\(folder)/received"),
            errors: "\(folder)/receivers.log"
        )
        try await wait(at: "start")
    }

    private func port(_ name: String) -> Int64 { received(at: "start").first?[name].int64Value ?? 0 }

    var url: String { "http://127.0.0.1:\(port("web"))" }

    /// A channel whose name is its path.
    func webhook(_ name: String, _ more: String = #""timeoutSeconds":50"#) -> String {
        #"{"name":"\#(name)","type":"webhook","url":"\#(url)/\#(name)","secret":"\#(Self.secret)",\#(more)}"#
    }

    /// A channel whose name is its recipient's.
    func mail(_ name: String, server: String = "mail", isTrusted: Bool = true) -> String {
        let trust = isTrusted ? #","caFile":"\#(folder)/mail.pem""# : ""
        return #"{"name":"\#(name)","type":"mail","url":"smtp://127.0.0.1:\#(port(server))","from":"a@test","#
            + #""to":["\#(name)@test"],"user":"ada","password":"secret","timeoutSeconds":50\#(trust)}"#
    }

    /// Writes the settings, and returns the options that name them.
    @discardableResult
    func settings(_ channels: [String], allowing network: String = "127.0.0.1") throws -> [String] {
        let text =
            #"{"clusterName":"test","clearDelaySeconds":1,"openIncidents":0,"allowedNetworks":["\#(network)"],"#
            + #""channels":[\#(channels.joined(separator: ","))]}"#
        try Files.write(text.utf8, to: "\(folder)/alarms.json")
        return ["--alarms", "\(folder)/alarms.json"]
    }

    func received(at place: String) -> [JSONValue] {
        let lines = (Files.text("\(folder)/received") ?? "").split(separator: "\n")
        return lines.compactMap { try? JSONParser.parse(String($0)) }.filter { $0.text("at") == place }
    }

    @discardableResult
    func wait(at place: String, count: Int = 1) async throws -> [JSONValue] {
        try await eventually("\(count) at \(place)") {
            guard process.isRunning else { throw Failure(Files.text("\(folder)/receivers.log") ?? "") }
            let all = received(at: place)
            return all.count >= count ? all : nil
        }
    }

    /// Waits for a webhook with this in its title or text.
    @discardableResult
    func wait(at place: String, saying words: String) async throws -> JSONValue {
        try await eventually("'\(words)' at \(place)") {
            let events = received(at: place).map { $0["body"] }
            return events.first { ($0["data"].text("title") + $0["data"].text("text")).contains(words) }
        }
    }
}
