import CommandParsing
import FeatureKit
import SettingsFeature
import Testing

private struct Server: ParsableCommand {
    @Option(help: .setting("History.", .retention().deleting("instances"))) var history = "30d"
    @Option(help: .setting("Default: no limit.", .plain.deleting("logs"))) var size: Int?
    @Option(help: .setting("Backups.")) var backups: String?
    @Option(help: .setting("Default: 7d.", .retention(with: "backups").deleting("backups"))) var age: String?
}

@Suite struct TrialTests {
    @Test(arguments: [
        ("history", "12m", "history falls from 30 days to 12 minutes. Once it is in force, instances older than 12 m"),
        ("history", "24h", "history falls from 30 days to 1 day."),
        ("history", "90s", "history falls from 30 days to 90 seconds."),
        ("size", "100", "size falls from no limit to 100 MiB. Once it is in force, logs beyond"),
        ("history", "1y", ""), ("history", "720h", ""), ("age", "1d", ""),
    ])
    func `a shorter retention is put in words`(name: String, value: String, start: String) {
        var layers = OptionLayers(Server.optionSummaries, commandLine: [:])
        let before = layers.values
        layers.stored.set(.init(name: name, site: nil, values: [value]))

        let texts = layers.deletions(by: [name], after: before).map { String($0.prefix(start.count)) }

        #expect(texts == (start.isEmpty ? [] : [start]))
    }

    @Test(arguments: [
        ("/tmp", "private"), ("/var/tmp/backups", "private"), ("/var/tmpfiles", "8:1"), ("/mnt/old disk/a", "8:17"),
        ("/run/a", "memory"), ("/run/disk", "8:33"),
    ])
    func `a path is on the innermost mount`(path: String, expected: String) {
        let table = #"""
            20 1 8:1 / / ro,relatime shared:1 - ext4 /dev/sda1 rw
            21 20 0:30 / /tmp rw - tmpfs tmpfs rw
            22 21 0:30 /systemd-private-1f-thalweg.service-aB/tmp /tmp rw shared:7 master:2 - tmpfs tmpfs rw
            23 20 8:1 /var/tmp/systemd-private-1f-thalweg.service-cD/tmp /var/tmp rw - ext4 /dev/sda1 rw
            24 20 8:17 / /mnt/old\040disk rw - xfs /dev/sdb1 rw
            26 25 8:33 / /run/disk rw - xfs /dev/sdc1 rw
            25 20 0:22 / /run rw - tmpfs tmpfs rw
            cut - off
            """#

        let found = Mount(of: path, in: table).map {
            $0.isPrivateToUnit ? "private" : $0.isInMemory ? "memory" : $0.device
        }

        #expect(found == expected)
    }
}
