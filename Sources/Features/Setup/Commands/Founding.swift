import ClusterAdminFeature
import CommandLineClient
import Gateway
import Identity
import JSON
import Node
import ProcessKit
import SettingsFeature

/// What the first node needs once it runs: an administrator, a context, settings, runners, a token and a kit.
struct Founding {
    let setup: Setup
    let server: LocalServer
    let connection: ServerConnection

    private var machine: Machine { setup.machine }

    func run(admin: String, password: String, report: inout SetupReport) async throws {
        try await createAdministrator(admin, password: password)
        if setup.options.kit != nil {
            report.revokedTokens = try await revokeOldMachines(as: .basic(user: admin, password: password))
        }
        var context = try SavedContext(named: report.context)
        if await user(of: context.token) != admin {
            context.token = try await newToken(for: admin, as: .basic(user: admin, password: password))
        }
        try context.use(addresses: [server.url], authorityFile: server.authorityFile, user: nil)
        let login = Credentials.bearer(context.token ?? "")
        if setup.options.ca == nil {
            try await prepareNewCluster(as: login, report: &report)
        } else if machine.units?.hasRunner == true {
            // For machines that join later. The adopted ones keep their runners and options.
            try await createRunnerAccount(as: login)
        }
        try await connection.saveRecoveryKit(as: login) { text in
            try await machine.asOwner { try ServerConnection.write(kit: text, to: machine.kitFile) }
        }
        report.kit = machine.kitFile
        if setup.options.restore != nil { report.warnings += await unreadableSecrets(as: login) }
    }

    /// Names what the kit's keys do not decrypt.
    private func unreadableSecrets(as login: Credentials) async -> [String] {
        let request = APIRequest(.get, "checkup", root: APIRequest.ownRoot, about: "the checkup")
        let findings = (try? await send(request, as: login))?["findings"].arrayValue ?? []
        return findings.filter { $0["check"].stringValue == "secrets" }.map {
            "\($0.text("problem")) \($0.text("fix"))"
        }
    }

    /// The original's machines may be in anybody's hands, and each that returns gets new tokens.
    ///
    /// - Returns: the names of the tokens. A trial keeps them.
    private func revokeOldMachines(as login: Credentials) async throws -> [String] {
        let root = APIRequest.ownRoot
        let hold = try await send(APIRequest(.get, "cluster", "hold", root: root, about: "the hold"), as: login)
        guard hold.read(as: HoldMessage.self).cause != "TRIAL" else { return [] }
        var body = JSONFields()
        body["filter"] = JSONValue(members: ["name": JSONValue(members: ["$like": .string("* of *")])])
        body["page"] = JSONValue(members: ["limit": .int(10_000)])
        let search = APIRequest(.post, "tokens", "search", root: root, body: body, about: "the tokens")
        let tokens = (try await send(search, as: login)["items"].arrayValue ?? []).filter {
            MachineToken.node(ofName: $0.text("name"), user: $0.text("username"), hosts: [:]) != nil
        }
        for token in tokens {
            let request = APIRequest(.delete, "tokens", token.text("tokenId"), root: root, about: "an old token")
            try await send(request, as: login, ignoring: 404)
        }
        return tokens.map { $0.text("name") }.sorted()
    }

    private func prepareNewCluster(as login: Credentials, report: inout SetupReport) async throws {
        report.warnings += try await shareSettings(as: login)
        if let units = machine.units, units.hasRunner {
            try await createRunnerAccount(as: login)
            if await user(of: units.runnerToken) == nil {
                try units.save(runnerToken: await newToken(for: Welcome.runnerAccount, as: login))
            }
        }
        let request = APIRequest.own("invitations", JSONFields(InvitationRequest(nodes: 2)), about: "the invitation")
        report.token = try await send(request, as: login).read(as: IssuedInvitation.self).token
    }

    @discardableResult
    private func send(_ request: APIRequest, as login: Credentials?, ignoring status: Int? = nil) async throws
        -> JSONValue
    {
        var request = request
        request.credentials = login
        do {
            return try await connection.patiently(request, seconds: 60).document()
        } catch let failure as ClientFailure where status != nil && failure.status == status {
            return .null
        }
    }

    /// The server may have accounts already. Then the login must be an administrator's.
    private func createAdministrator(_ name: String, password: String) async throws {
        let body = JSONFields(texts: ["username": name, "password": password])
        let setupToken = try await machine.asOwner { DataFolder.readText("\(machine.data)/setup-token") }
        let request = APIRequest(.post, "setup", "user", body: body, about: "the first administrator")
        try await send(request, as: setupToken.map { .bearer($0) }, ignoring: 403)
        let about = APIRequest(.get, "about", root: APIRequest.ownRoot, about: "the login")
        let caller = try await send(about, as: .basic(user: name, password: password), ignoring: 401)["caller"]
        guard caller["isAdministrator"].boolValue == true else {
            throw SetupFailure(
                "The server has accounts already, and '\(name)' with this password is not one of its administrators. "
                    + "Repeat the command with the login of one"
            )
        }
    }

    /// Hands the machine's options that can belong to the cluster over to it, so that every node gets them.
    ///
    /// - Returns: warnings about those that stay with the machine.
    private func shareSettings(as login: Credentials) async throws -> [String] {
        var remembered = try RememberedOptions(folder: machine.data)
        let given = remembered.values
        // An option of the original node must not replace a setting that was restored.
        let inherited = try PeerOptions.load(from: machine.data)?.values.filter { given[$0.key] == $0.value } ?? [:]
        let all = try await send(Self.settingsRequest(.get, nil), as: login).read(as: SettingsOverview.self).items
        let items = all.filter {
            inherited[$0.name] == nil && (!setup.options.setAside || server.serve.given[$0.name] != nil)
        }
        try await share(items.filter { $0.name != "alarms" }, of: given, as: login)
        // The machine asks for logins whatever becomes of the setting.
        for name in items.map(\.name) where name != "auth" { remembered.values[name] = nil }
        var warnings: [String] = []
        do {
            try await share(items.filter { $0.name == "alarms" }, of: given, as: login)
        } catch let failure as ClientFailure where failure.status == 400 {
            // The node runs with this file, so it is valid, and was refused only as a setting.
            remembered.values["alarms"] = given["alarms"]
            warnings.append(
                "--alarms stays an option of this machine: the cluster stores no file that is over 128 KiB, or whose "
                    + "channels run a command or use a socket. Give it to the other machines with '-- --alarms FILE'."
            )
        }
        try await machine.asOwner { try remembered.save(in: machine.data) }
        return warnings
    }

    /// Sets those of the listed settings that have a value, in one change.
    private func share(_ items: [ListedSetting], of values: [String: [String]], as login: Credentials) async throws {
        var changes: [SettingAssignment] = []
        for item in items {
            for var value in values[item.name] ?? [] {
                if item.takesFile {
                    // More than a setting may hold, so that the cluster decides.
                    let content = try await machine.asOwner { try FileContents.read(value, limit: 256 << 10) }
                    value = String(decoding: content, as: UTF8.self)
                }
                changes.append(SettingAssignment(item.name, to: value))
            }
        }
        guard !changes.isEmpty else { return }
        var edit = SettingsEdit()
        edit.set = changes
        var request = Self.settingsRequest(.patch, JSONFields(edit))
        request.timeout = .seconds(120)
        let warnings = try await send(request, as: login).read(as: SettingsNotes.self).warnings
        for text in warnings { setup.note("Warning: " + TerminalText.sanitized(text)) }
    }

    private static func settingsRequest(_ method: APIRequest.Method, _ body: JSONFields?) -> APIRequest {
        APIRequest(method, "settings", root: APIRequest.ownRoot, body: body, about: "the cluster's settings")
    }

    /// Nil unless the token is valid.
    private func user(of token: String?) async -> String? {
        guard let token else { return nil }
        let request = APIRequest(.get, "authentication", "me", about: "the login")
        return try? await send(request, as: .bearer(token))["username"].stringValue
    }

    private func newToken(for user: String, as login: Credentials) async throws -> String {
        let node = try ClusterSettings.load(folder: machine.data)?.nodeID ?? 1
        let body = JSONFields(texts: ["username": user, "name": MachineToken.name(for: user, on: node)])
        let request = APIRequest(.post, "tokens", root: APIRequest.ownRoot, body: body, about: "a token for \(user)")
        return try await send(request, as: login)["token"].stringValue ?? ""
    }

    private func createRunnerAccount(as login: Credentials) async throws {
        let name = Welcome.runnerAccount
        let subject = "the runners' account"
        var requests = [
            APIRequest(.post, "users", body: JSONFields(texts: ["username": name]), about: subject),
            APIRequest(.put, "roles", "worker", "users", name, about: subject),
            // It counts once multi-tenancy is on.
            APIRequest(.put, "tenants", "<default>", "users", name, about: subject),
        ]
        for (type, permissions) in RunnerAccount.grants {
            var body = JSONFields(texts: [
                "ownerType": "USER", "ownerId": name, "resourceType": type, "resourceId": "*",
            ])
            body["permissionTypes"] = .array(permissions.map { .string($0) })
            requests.append(APIRequest(.post, "authorizations", body: body, about: subject))
        }
        for request in requests { try await send(request, as: login, ignoring: 409) }
    }
}
