import JSON

/// What decides which jobs a runner can do. Runners with one address are interchangeable, and keep it when they
/// restart.
package struct RunnerProfile: Hashable, Sendable {
    /// An allowed folder.
    package struct Disk: Hashable, Sendable {
        /// Nil if it is for all tenants.
        var tenantID: String?
        var folder: String
        /// From the folder's mark; nil if it has none, because no runner may write to it.
        var id: String?
        /// When its oldest entry was written, in seconds since 1970.
        var since: Int64 = 0
        /// Whether relative paths lead here.
        var isDefault = false
        /// The name of the last file by which the runner has shown that it writes there.
        var stamp: String?
    }

    /// Stands for a working directory outside the allowed folders, which only its machine has. A runner that asks
    /// appends the directory.
    static let machine = "machine:"

    var address: String
    var host: String
    var types: [String]
    var disks: [Disk]
    var isPaused = false

    /// A tenant's own folders come first, as on the runner.
    func disks(of tenantID: String) -> [Disk] {
        var own = disks.filter { $0.tenantID == tenantID } + disks.filter { $0.tenantID == nil }
        if !own.isEmpty { own[0].isDefault = true }
        return own + [Disk(folder: Self.machine, id: host, since: own.map(\.since).min() ?? 0)]
    }

    /// - Parameter path: as the runner sends it: absolute and without redundant parts, or `.` for any relative one.
    static func covers(_ path: String, folder: String, isDefault: Bool) -> Bool {
        path == "." ? isDefault : path == folder || path.utf8.starts(with: (folder == "/" ? "/" : folder + "/").utf8)
    }
}

extension RunnerProfile {
    /// Nil without an address or a host.
    package init?(json: [UInt8]) {
        guard let object = (try? JSONParser.parse(json))?.objectValue, let address = object["address"]?.stringValue,
            let host = object["host"]?.stringValue, (1...64).contains(address.utf8.count), !address.contains(" ")
        else { return nil }
        self.address = address
        self.host = host
        types = object["types"]?.arrayValue?.compactMap(\.stringValue) ?? []
        isPaused = object["isPaused"]?.boolValue ?? false
        disks = (object["disks"]?.arrayValue ?? []).compactMap(\.objectValue).map { disk in
            Disk(
                tenantID: disk["tenantId"]?.stringValue,
                folder: disk["folder"]?.stringValue ?? "",
                id: disk["id"]?.stringValue,
                since: disk["since"]?.int64Value ?? 0,
                stamp: disk["stamp"]?.stringValue
            )
        }
    }
}
