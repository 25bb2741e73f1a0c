package import Authentication
import Basics
package import Connectors
import HTTPAPI
import JSON
import ProcessEngine
import ProcessesFeature
import Runners
import RunnersFeature
package import StateMachine

/// Secrets. No route here returns a value.
enum SecretRoutes {
    private static let path = "/thalweg/v1/secrets/{name}"
    private static let keeper = RouteNeed.oneOf([.updateSystem])
    private static let valueBytes = 8 << 10

    static let routes: [Route] = [
        Route.search(
            "/thalweg/v1/secrets/search",
            .secret,
            needs: .login,
            audit: .resource,
            note: "Never shows values"
        ),
        Route(
            .PUT,
            path,
            "Create a secret, or replace all of it",
            needs: keeper,
            audit: .resource,
            takes: SecretSettings.shape,
            query: .inTenant,
            handler: save
        ),
        Route(.DELETE, path, "Delete a secret", needs: keeper, audit: .resource, query: .inTenant) {
            try await $0.perform(Command(RemoveSecret(name($0), tenantID: $0.queriedTenantID())))
        },
    ]

    private static func name(_ call: Call) throws(Problem) -> String {
        guard ConnectionRecord.isName(String(call.parameter)) else {
            throw .invalid("A secret's name has 1 to 64 letters, digits, '.', '-' and '_'. Choose another")
        }
        return String(call.parameter)
    }

    @Sendable
    private static func save(_ call: Call) async throws -> Response {
        var row = SecretRecord.blank
        (row.name, row.tenantID) = (try name(call), try call.queriedTenantID())
        let body = try call.message(SecretSettings.self)
        let value = Array(body.value.utf8)
        guard (1...valueBytes).contains(value.count) else {
            throw Problem.invalid("'value' must have 1 to \(valueBytes) bytes")
        }
        (row.hosts, row.processes) = (body.hosts ?? [], body.processes ?? [])
        guard (row.hosts + row.processes).allSatisfy({ (1...256).contains($0.utf8.count) }) else {
            throw Problem.invalid("Each of 'hosts' and 'processes' must have 1 to 256 bytes")
        }
        if let host = row.hosts.first(where: { $0.contains { "/@, ".contains($0) } }) {
            throw Problem.invalid(
                "\(Problem.quoted(host)) is not a host. Write api.example.com, db:5432 or *.example.com"
            )
        }
        row.sealed = try call.secretBox().seal(value, context: row.context)
        // The value is encrypted with a new nonce each time, so a retry would not match its receipt. It needs none.
        _ = try await call.submitFurther(Command(SaveSecret(row)))
        return .done()
    }
}

extension Call {
    /// A secret that a deployed model names. Nil if it does not exist, or is not for this process.
    func secret(_ name: String, tenantID: String, processID: String) async throws -> (value: String, hosts: [String])? {
        guard let found = try await rows(of: .secret, named: name, tenantID: tenantID).first else { return nil }
        let row = try SecretRecord(found)
        guard row.processes.isEmpty || row.processes.contains(processID) else { return nil }
        guard let value = row.value(in: try secretBox()) else {
            throw Problem.secretsKey("The secret '\(name)' was saved with a different secrets key")
        }
        return (value, row.hosts)
    }
}

extension SecretRecord {
    package init(_ found: ViewRow) throws {
        func list(_ field: String) throws -> [String] {
            try JSONParser.parse(found.text(field, of: .secret)).arrayValue?.compactMap(\.stringValue) ?? []
        }
        self = .blank
        (name, tenantID) = (found.text("name", of: .secret), found.text("tenantId", of: .secret))
        (sealed, hosts, processes) = (found.text("sealed", of: .secret), try list("hosts"), try list("processes"))
    }

    /// Nil if it was saved with another key.
    package func value(in box: SecretBox) -> String? {
        box.open(sealed, context: context).map { String(decoding: $0, as: UTF8.self) }
    }
}
