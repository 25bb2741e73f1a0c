import Authentication
import CommandLineClient
import CommandParsing
import Foundation
import Identity
import JSON
import Node

/// A request that a running node finds in its data folder. Whoever can write there controls the node anyway.
package struct PasswordReset: Codable, Sendable {
    package static let fileName = "password-reset"

    package let id: String
    package let username: String
    package let passwordHash: [UInt8]

    /// The node writes the request's id there, followed by a space and the reason if it has failed.
    package static let resultName = "password-reset-result"
}

struct ResetPasswordCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "reset-password",
        abstract: "Set an administrator's password without a login, on a node's own machine.",
        discussion: """
            Run it as root or as the server's user, while the node is running. It ends the administrator's sessions, \
            leaves their tokens valid, and is recorded in the audit log. \(PasswordPrompt.explanation)

            Example:
              sudo thalweg admin reset-password ada
            """
    )

    private static let unitFolder = "/var/lib/thalweg/data"

    @Argument(help: "The administrator's user name.")
    var username: String

    @Option(
        help: ArgumentHelp(
            "The node's data folder. Default: ./thalweg-data if it exists, or else \(Self.unitFolder).",
            valueName: "folder"
        ),
        completion: .directory
    )
    var data: String?

    @Flag(help: "Print one JSON document.")
    var json = false

    func run() async throws {
        do {
            try await reset(in: data ?? (access("thalweg-data", F_OK) == 0 ? "thalweg-data" : Self.unitFolder))
            let text = "the password of \(username) is reset"
            let document = String(decoding: JSONFields(texts: ["result": text]).value.serialized(), as: UTF8.self)
            try Console.output((json ? document : TerminalText.sanitized(text)) + "\n")
        } catch {
            let failure = error as? ClientFailure ?? .refused("\(error)")
            CommonOptions.report(failure, isJSON: json)
            throw ExitCode(failure.code.rawValue)
        }
    }

    private func reset(in folder: String) async throws {
        try Self.becomeOwner(of: folder)
        guard DataFolder.isLocked(folder) else {
            throw ClientFailure.refused("no server is running in '\(folder)'; start it, or correct --data")
        }
        let password = try PasswordPrompt.read(for: username)
        if let objection = PasswordRule.objection(to: password) { throw ClientFailure.usage(objection) }
        guard let hash = SecretHash.make(Array(password.utf8), .password) else {
            throw ClientFailure.refused("there is not enough memory to hash the password")
        }
        let request = PasswordReset(id: SecretHash.randomText(bytes: 16), username: username, passwordHash: hash)
        let (requestFile, resultFile) = ("\(folder)/\(PasswordReset.fileName)", "\(folder)/\(PasswordReset.resultName)")
        let bytes = Array(try JSONEncoder().encode(request))
        try DataFolder.writeDurably(bytes, to: PasswordReset.fileName, in: folder, mode: 0o600)
        let deadline = ContinuousClock.now + .seconds(30)
        while ContinuousClock.now < deadline {
            try await Task.sleep(for: .milliseconds(100))
            let result = String(decoding: try DataFolder.readFile(resultFile, limit: 1 << 20) ?? [], as: UTF8.self)
            guard result.hasPrefix(request.id) else { continue }
            unlink(resultFile)
            guard result == request.id else {
                throw ClientFailure.refused(String(result.dropFirst(request.id.count + 1)))
            }
            return
        }
        guard unlink(requestFile) == 0 else {
            throw ClientFailure(code: .unknown, message: "the node has not reported a result; try the new password")
        }
        throw ClientFailure.refused("the node has not taken the request; wait until it serves, or upgrade it")
    }

    /// The node must be able to read the request, and its user must not be able to redirect what root writes.
    private static func becomeOwner(of folder: String) throws {
        guard let facts = try? FileManager.default.attributesOfItem(atPath: folder + "/identity"),
            let user = (facts[.ownerAccountID] as? NSNumber)?.uint32Value,
            let group = (facts[.groupOwnerAccountID] as? NSNumber)?.uint32Value
        else { throw ClientFailure.usage("cannot read a data folder at '\(folder)'; use sudo, or give --data") }
        guard geteuid() == user || setgroups(0, nil) == 0 && setgid(group) == 0 && setuid(user) == 0 else {
            throw ClientFailure.usage("only root and the server's user may do this; use sudo")
        }
    }
}
