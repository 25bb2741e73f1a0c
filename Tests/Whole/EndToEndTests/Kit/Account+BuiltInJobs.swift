import Foundation
import Glibc
import JSON
import ProcessKit

/// Instances of `built-in.bpmn`, and what becomes of their job.
extension Account {
    func deployBuiltIn(timeout: String = "PT10M", tenant: String = "<default>") async throws {
        let model = String(decoding: try Locations.contents(Locations.model("built-in")), as: UTF8.self)
        let path = "\(self.server.folder)/built-in.bpmn"
        try Files.write(model.replacing("PT10M", with: timeout).utf8, to: path)
        try await self.client("deploy", path, "--tenant", tenant)
    }

    /// - Returns: the key of the instance.
    func begin(_ kind: String, _ with: String, tenant: String = "<default>") async throws -> String {
        let variables = #"{"kind":"\#(kind)","arguments":\#(with)}"#
        let body = #"{"processDefinitionId":"built-in","tenantId":"\#(tenant)","variables":\#(variables)}"#
        return try await self.call("POST", "/v2/process-instances", body).text("processInstanceKey")
    }

    /// Activates a job as a runner does, and posts these members to one of the routes for the holder of its lease.
    func holdJob(_ type: String, tenant: String, andPost members: String, to route: String) async throws {
        let lease = #""timeout":600000,"maxJobsToActivate":1,"withLease":true"#
        let activation = #"{"type":"\#(type)","tenantIds":["\#(tenant)"],\#(lease)}"#
        guard let job = try await self.call("POST", "/v2/jobs/activation", activation)["jobs"].arrayValue?.first else {
            throw Failure("Expected a job of type \(type), but got none")
        }
        let body = #"{"jobLeaseToken":"\#(job.text("jobLeaseToken"))",\#(members)}"#
        try await self.call("POST", "/thalweg/v1/jobs/\(job.text("jobKey"))/\(route)", body)
    }

    /// A script that runs in the server's own folder, where the test sees what it does.
    func begin(script: String, label: String = "") async throws -> String {
        let with = #"{"script":\#(JSONValue.quoted(script)),"directory":"\#(self.server.folder)"}"#
        return try await self.begin("shell" + label, with)
    }

    /// The job's result, or as a text the message of its incident.
    func outcome(of instance: String) async throws -> JSONValue {
        try await eventually("the end of the job of \(instance)", within: .seconds(300)) {
            let own = #""processInstanceKey":"\#(instance)""#
            let path = "/v2/variables/search?truncateValues=false"
            if let result = try await self.call("POST", path, #"{"filter":{\#(own),"name":"result"}}"#).items.first {
                return try JSONParser.parse(result.text("value"))
            }
            return try await self.search("incidents", "{\(own)}").first?["errorMessage"]
        }
    }

    func outcome(_ kind: String, _ with: String) async throws -> JSONValue {
        try await self.outcome(of: self.begin(kind, with))
    }

    /// The first line that a script has written into a file, once it has.
    func line(in name: String) async throws -> String {
        try await eventually("a line in \(name)") {
            Files.text("\(self.server.folder)/\(name)").flatMap {
                $0.hasSuffix("\n") ? String($0.prefix { $0 != "\n" }) : nil
            }
        }
    }
}

/// Waits until a process is gone, or only waits to be reaped.
func untilGone(_ process: some StringProtocol) async throws {
    guard let number = pid_t(process) else { throw Failure("Expected the number of a process, but got \(process)") }
    _ = try await eventually("the end of process \(number)") {
        [nil, "Z"].contains(ChildProcess.stateLetter(number)) ? true : nil
    }
}
