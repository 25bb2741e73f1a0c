import BackupCore
import CommandParsing
import FeatureKit
import SettingsFeature
import Testing

/// Declared like those of `serve`.
private struct Server: ParsableArguments {
    @Option(help: .hidden.with([.inherited, .compared(.wordsInSite)])) var allowHost: String?
    @Option(
        help: .hidden.with([
            .leadsFamily, .store(variables: "THALWEG_BACKUP_"), .compared(.presenceInSite), .droppedInTrial,
            .namesService,
        ])
    ) var backupDir: String?
    @Option(help: .hidden.with([.notInherited, .keptInTrial])) var backupKeyFile: String?
    @Option(help: .hidden.with([.inherited, .compared(.words)])) var basePath: String?
    @Option(help: .hidden.with([.leadsFamily, .port, .compared(.presence)])) var ftpsPort: String?
    @Option(help: .hidden.with([.outsideFamily])) var ftpsPublicAddress: String?
    @Option(help: .hidden.with([.leadsFamily, .port, .compared(.presence)])) var grpcPort: String?
    @Option(help: .hidden.with([.notInherited])) var host: String?
    @Option(help: .hidden.with([.leadsFamily, .familyNamesService])) var ldapUrl: String?
    @Option(help: .hidden.with([.notInherited])) var logLevel: String?
    @Option(help: .hidden.with([.leadsFamily, .familyNamesService])) var oidcIssuer: String?
    @Option(help: .hidden.with([.urlOrFile])) var oidcKeys: String?
    @Option(help: .hidden.with([.inherited, .port])) var port: String?
    @Option(help: .hidden.with([.notInherited])) var secretsKeyFile: String?
    @Option(help: .hidden.with([.inherited, .compared(.presenceOnVoters), .restoredInClusterOnly])) var site: String?
    @Option(help: .hidden.with([.inherited, .compared(.wordsInSite)])) var trustedProxy: String?
    @Option(help: .hidden.with([.inherited, .compared(.wordsInSite)])) var webhookAllowNetwork: String?
    @Option(help: .hidden.with([.droppedInTrial])) var alarms: String?
    @Option(help: .hidden.with([.unrecorded])) var data: String?
    @Option(help: .hidden.with([.notInherited, .notRestored])) var advertiseUrl: String?
    @Option(completion: .file()) var tlsCert: String?
}

struct InheritanceTests {
    private let declared = ServeOptions(Server.optionSummaries)

    /// Reads options like `a=1 a=2 b=`, where `b` is withheld.
    private func words(_ text: String) -> [String: [String]] {
        let pairs = text.split(separator: " ").map { $0.split(separator: "=").map(String.init) }
        return Dictionary(pairs.map { ($0[0], Array($0.dropFirst())) }, uniquingKeysWith: +)
    }

    @Test func `a peer's option is taken or named, unless it concerns only that machine`() {
        let cases: [(peer: String, own: String, taken: String, missing: String)] = [
            ("host=a port=443 base-path=/f log-level=info", "", "port=443 base-path=/f", ""),
            ("allow-host=a allow-host=b", "allow-host=b allow-host=c", "allow-host=b allow-host=c allow-host=a", ""),
            ("webhook-allow-network=10.0.0.0/8", "webhook-allow-network=10.1.0.0/16", "", ""),
            ("runner=true runner-allow-command=/bin/sh later=1", "", "", "later runner runner-allow-command"),
            ("grpc-port=7 grpc-stream-jobs=5", "", "", "grpc-port grpc-stream-jobs"),
            ("grpc-port=7 grpc-stream-jobs=5", "grpc-port=8", "grpc-stream-jobs=5", ""),
            ("grpc-port=9", "port=9", "", "grpc-port"),
            ("ftps-port=21 ftps-public-address=a", "", "ftps-port=21", "ftps-public-address"),
            ("ldap-url=u ldap-bind-password-file=/p", "", "", "ldap-bind-password-file ldap-url"),
            ("ldap-url=u ldap-bind-password-file=/p", "ldap-bind-password-file=/q", "ldap-url=u", ""),
            ("oidc-issuer=i oidc-keys=", "", "", "oidc-issuer oidc-keys"),
            ("backup-dir=/b backup-every=1h backup-key-file=/k", "", "backup-dir=/b backup-every=1h", ""),
            ("backup-every=1h", "", "", "backup-every"),
            ("tls-cert=/k/node.pem secrets-key-file=/k/secrets.key", "", "", ""),
            ("tls-cert=/etc/node.pem secrets-key-file=/k/secrets.key", "", "", "tls-cert"),
        ]
        let wrong = cases.filter { peer, own, taken, missing in
            let result = Inheritance(from: words(peer), own: words(own), declared: declared) { $0 != 7 }
            return result.taken != words(taken) || result.missing.joined(separator: " ") != missing
        }
        #expect(wrong.map(\.peer) == [])
    }

    @Test func `backups and restores learn the roles from the declarations`() {
        let roles = declared.roles
        let names = ["alarms", "backup-every", "backup-key-file", "ldap-url"]

        #expect(names.filter(roles.isOriginals) == ["alarms", "backup-every"])
        #expect(roles.ports == ["port", "grpc-port", "ftps-port"])
        #expect(roles.paths == ["tls-cert"])
        #expect(roles.unrecorded == ["data"])
        #expect(roles.notRestored == ["advertise-url"])
        #expect(roles.restoredInClusterOnly == ["site"])
        #expect(declared.stores.map(\.variables) == ["THALWEG_BACKUP_"])
    }

    @Test func `nodes differ if one cannot stand in for the other`() {
        func report(_ text: String) -> NodeReport {
            let layers = OptionLayers(Server.optionSummaries, commandLine: words(text))
            var report = NodeReport(inForce: layers.values, layers: layers)
            report.claimDuties(layers, isVoter: layers.site != "standby")
            return report
        }
        let cases: [(first: String, second: String, differences: String)] = [
            ("allow-host=a allow-host=b grpc-port=1", "allow-host=b allow-host=a grpc-port=2", ""),
            ("allow-host=a base-path=/f grpc-port=1", "allow-host=b", "allow-host base-path grpc-port"),
            ("site=n trusted-proxy=a backup-dir=/b", "site=s trusted-proxy=b", ""),
            ("site=n webhook-allow-network=a", "site=s", "webhook-allow-network"),
            ("backup-dir=/b", "", "backup-dir"), ("site=n", "", "site"), ("site=standby", "", ""),
        ]
        let found = cases.map { first, second, _ in
            NodeReport.differences(among: [1: report(first), 2: report(second)]).keys.sorted().joined(separator: " ")
        }
        #expect(found == cases.map(\.differences))

        var joining = report("")
        joining.withdrawClaims()
        let reports: [UInt64: NodeReport] = [1: report("base-path=/f"), 2: report("base-path=/g"), 3: joining]
        #expect(NodeReport.differences(among: reports) == ["base-path": "node 1 has /f, node 2 has /g"])
    }
}
