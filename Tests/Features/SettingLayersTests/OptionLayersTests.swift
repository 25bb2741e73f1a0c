import CommandParsing
import FeatureKit
import SettingsFeature
import StateMachine
import Testing

private struct Server: LayeredArguments, ParsableCommand {
    @Option(help: .setting("History.", .retention())) var history = "30d"
    @Option(help: .setting("Backups.", .plain.since(.floor))) var backups: String?
    @Option(help: .setting("Default: 7d.", .retention(with: "backups"))) var backupAge: String?
    @Option(help: .setting("Default: for ever.", .agreedInSite)) var lakeAge: String?
    @Option(help: .setting("Password.", .secretFile(of: "password-"))) var passwordFile: String?
    @Option(help: .setting("Its user.", .plain.since(FeatureLevel(FeatureLevel.floor.rawValue + 1)))) var passwordUser:
        String?
    @Flag(help: .setting("Logins.", .agreed)) var auth = false
    @Flag(inversion: .prefixedNo) var proxy: Bool?
    @Option var command: [String] = []
    @Option(name: .long) var site: String?

    func validate() throws { if passwordFile != nil, !auth { throw ValidationError("needs --auth") } }

    static func completing(_ given: OptionWords) throws -> Server {
        try filled(with: given.merging(["auth": ["true"], "history": ["1d"]]) { own, _ in own })
    }
}

private func node(_ commandLine: OptionWords = [:], _ settings: (name: String, site: String?, value: String)...)
    -> OptionLayers
{
    var layers = OptionLayers(Server.optionSummaries, commandLine: commandLine)
    for setting in settings {
        layers.stored.set(.init(name: setting.name, site: setting.site, values: [setting.value]))
    }
    return layers
}

private func report(_ layers: OptionLayers) -> NodeReport {
    var running = layers
    running.retentions = layers.nextRetentions
    return NodeReport(inForce: layers.values, layers: running)
}

private func differences(_ first: OptionLayers, _ second: OptionLayers) -> [String: String] {
    NodeReport.differences(among: [1: report(first), 2: report(second)])
}

struct OptionLayersTests {
    @Test func `a node does without a secret that it cannot decrypt, and its family, until that is set again`() {
        var layers = node([:], ("password-file", nil, "lost"), ("password-user", nil, "ada"), ("auth", nil, "true"))
        layers.setAside { $0.values == ["lost"] }
        #expect(layers.unreadable.map(\.name) == ["password-file"])
        #expect(layers.words == ["auth": ["true"]])

        layers.stored.set(.init(name: "password-file", site: nil, values: ["new"]))
        #expect(layers.unreadable == [])
        #expect(layers.words.keys.sorted() == ["auth", "password-file", "password-user"])
    }

    @Test func `only a setting of a level above the floor is an addition`() {
        #expect(node().declarations.filter(\.isAdded).map(\.name) == ["password-user"])
    }

    @Test func `a command line is validated together with the other layers`() throws {
        let words = "--password-file p --history 2d --history=3d --command a --command b --no-proxy"
        let server = try Server.parse(words.split(separator: " ").map(String.init))

        #expect(server.auth && server.history == "3d" && server.command == ["a", "b"] && server.proxy == false)
        for wrong: OptionWords in [["password-file": ["p"]], ["auth": ["yes"]], ["colour": ["red"]]] {
            #expect(throws: ValidationError.self) { try Server.filled(with: wrong) }
        }
    }

    @Test func `the order is command line, site, cluster, remembered value, default`() {
        var layers = node(["history": ["1d"], "site": ["a"]], ("history", "a", "2d"), ("history", nil, "3d"))
        layers.stored.set(.init(name: "history", site: "b", values: ["9d"]))
        layers.retentions.values["history"] = "4d"
        var seen = [layers.values["history"]?.words]
        let removals: [(inout OptionLayers) -> Void] = [
            { $0.commandLine["history"] = nil }, { $0.stored.remove("history", site: "a") },
            { $0.stored.remove("history", site: nil) }, { $0.retentions = Retentions() },
        ]
        for remove in removals {
            remove(&layers)
            seen.append(layers.values["history"]?.words)
        }
        #expect(seen == [["1d"], ["2d"], ["3d"], ["4d"], nil])
    }

    @Test func `a retention stays unknown until it is given, and outlasts its companion`() {
        var layers = node(["backups": ["/b"], "backup-age": ["90d"]])
        layers.forgetRetentions()
        #expect(layers.values["history"]?.words == ["36500d"])

        layers.retentions = layers.nextRetentions
        #expect(layers.retentions.unknown == ["history"])
        layers.commandLine = [:]
        #expect(layers.values["backup-age"] == nil)
        layers.retentions = layers.nextRetentions
        layers.commandLine = ["backups": ["/b"]]
        #expect(layers.values["backup-age"]?.words == ["90d"])
    }

    @Test func `a joining node takes the longest retention, or keeps all if nobody tells`() {
        var joiner = node()
        joiner.takeRetentions(of: [node(["history": ["400d"]]), node(["history": ["900h"]]), node()].map(report))
        #expect(joiner.retentions.values == ["history": "400d"] && joiner.retentions.unknown.isEmpty)

        var alone = node()
        alone.takeRetentions(of: [])
        #expect(alone.retentions.unknown == ["backup-age", "history"])
    }

    @Test func `only a longer retention holds expiry back until the restart`() {
        let inForce = node(["lake-age": ["9d"]]).values
        let lake = (name: "lake-age", site: String?.none, value: "9d")

        #expect(node([:], lake, ("history", nil, "31d")).keepsLonger(than: inForce))
        #expect(node().keepsLonger(than: inForce))
        #expect(!node([:], lake, ("history", nil, "29d"), ("auth", nil, "true")).keepsLonger(than: inForce))
    }

    @Test func `nodes differ by meaning, and sites and backup locations may have their own retention`() {
        #expect(differences(node(["auth": ["true"]]), node()) == ["auth": "node 1 has true, node 2 has false"])
        #expect(differences(node(["history": ["720h"]]), node()).isEmpty)
        #expect(differences(node(["site": ["a"]], ("history", "a", "9d")), node()).isEmpty)
        #expect(differences(node(["site": ["a"]], ("auth", "a", "true")), node()).count == 1)
        let long = node(["backups": ["/a"], "backup-age": ["90d"]])
        #expect(differences(long, node(["backups": ["/b"]])).isEmpty)
        #expect(differences(long, node(["backups": ["/a"]])) == ["backup-age": "node 1 has 90d, node 2 has 7d"])
    }

    @Test func `a node takes no local option from the log, and no credential that it cannot decrypt`() {
        for layers in [node([:], ("command", nil, "/bin/sh")), node([:], ("password-file", nil, "00"))] {
            #expect(throws: ValidationError.self) { try OpenedOptions(layers) { _, _ in nil } }
        }
    }
}
