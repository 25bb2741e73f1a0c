import Basics
import HTTPAPI
import Objects
import Shares

/// The properties that the server computes. Clients cannot change them.
enum LiveProperty: String, CaseIterable {
    case resourcetype, getlastmodified, creationdate, getcontentlength, getcontenttype, getetag, supportedlock
    case lockdiscovery

    init?(_ name: DAVElement.Name) {
        guard let known = Self.allCases.first(where: { DAVElement.dav($0.rawValue) == name }) else { return nil }
        self = known
    }
}

/// Writes the responses of a PROPFIND.
struct PropertyWriter {
    /// Each one that is missing is repeated for every file of a listing.
    private static let nameLimit = 256
    private static let lockEntries = ["exclusive", "shared"].map {
        "<D:lockentry><D:lockscope><D:\($0)/></D:lockscope><D:locktype><D:write/></D:locktype></D:lockentry>"
    }
    private static let supportedLocks = "<D:supportedlock>\(lockEntries.joined())</D:supportedlock>"

    var text = ""
    var basePath = ""
    private var live = LiveProperty.allCases
    /// With the empty element of each; nil for all.
    private var dead: [(name: DAVElement.Name, empty: String)]?
    private var wantsValues = true
    /// By the name that they are on.
    private var locks: [String: [ObjectLockRecord]] = [:]
    private var deepLocks: [ObjectLockRecord] = []
    /// Files that were uploaded together have the same time.
    private var lastDates = (second: Int64(-1), modified: "", created: "")

    /// - Parameter request: nil asks for all properties.
    init(_ request: DAVElement?) throws(ShareError) {
        guard let request, request["allprop"] == nil else { return }
        if request["propname"] != nil {
            wantsValues = false
            return
        }
        guard let names = request["prop"]?.children.map(\.name), names.count <= Self.nameLimit else {
            throw ShareError(.invalid, "Ask for 'allprop', 'propname', or 'prop' with at most \(Self.nameLimit) names")
        }
        live = names.compactMap { LiveProperty($0) }
        dead = names.filter { LiveProperty($0) == nil }.map { (name: $0, empty: DAVElement.empty($0)) }
    }

    var wantsDead: Bool { dead?.isEmpty != true }
    var wantsLocks: Bool { wantsValues && live.contains(.lockdiscovery) }

    static func appendGroup(_ properties: String, _ status: String, to text: inout String) {
        text += "<D:propstat><D:prop>"
        text += properties
        text += "</D:prop><D:status>HTTP/1.1 "
        text += status
        text += "</D:status></D:propstat>"
    }

    mutating func note(_ all: [ObjectLockRecord]) {
        for lock in all {
            if lock.isDeep, lock.name.isFolder {
                deepLocks.append(lock)
            } else {
                locks[lock.name.name, default: []].append(lock)
            }
        }
    }

    /// Some clients read only the first group, so that of the properties that were found comes first.
    mutating func add(_ entry: ShareEntry, href: String) {
        var (found, missing) = ("", "")
        found.reserveCapacity(1_024)
        for property in live {
            guard let element = element(property, of: entry) else {
                if dead != nil { missing += "<D:\(property.rawValue)/>" }
                continue
            }
            found += wantsValues ? element : "<D:\(property.rawValue)/>"
        }
        if let dead {
            for (name, empty) in dead {
                if let own = entry.properties.first(where: { $0.name == name }) {
                    found += own.value
                } else {
                    missing += empty
                }
            }
        } else {
            for (name, value) in entry.properties { found += wantsValues ? value : DAVElement.empty(name) }
        }
        text += "<D:response><D:href>"
        text += href
        text += "</D:href>"
        if !found.isEmpty || missing.isEmpty { Self.appendGroup(found, "200 OK", to: &text) }
        if !missing.isEmpty { Self.appendGroup(missing, "404 Not Found", to: &text) }
        text += "</D:response>\n"
    }

    /// Nil if the entry does not have it.
    private mutating func element(_ property: LiveProperty, of entry: ShareEntry) -> String? {
        switch property {
        case .resourcetype:
            return entry.isFolder ? "<D:resourcetype><D:collection/></D:resourcetype>" : "<D:resourcetype/>"
        case .getlastmodified, .creationdate:
            let second = entry.modifiedAt / 1_000
            if second != lastDates.second {
                lastDates.second = second
                lastDates.modified = "<D:getlastmodified>\(DateTime.httpText(second))</D:getlastmodified>"
                // Without the fraction of a second, which not all clients read.
                lastDates.created = "<D:creationdate>\(DateTime.text(entry.modifiedAt).prefix(19))Z</D:creationdate>"
            }
            return property == .creationdate ? lastDates.created : lastDates.modified
        case .getcontentlength:
            return entry.isFolder ? nil : "<D:getcontentlength>\(entry.size)</D:getcontentlength>"
        case .getcontenttype:
            return entry.isFolder
                ? nil : "<D:getcontenttype>\(XMLText.escaped(entry.contentType))</D:getcontenttype>"
        case .getetag: return entry.entityTag.map { "<D:getetag>\($0)</D:getetag>" }
        case .supportedlock: return Self.supportedLocks
        case .lockdiscovery:
            guard let name = entry.object, !locks.isEmpty || !deepLocks.isEmpty else { return "<D:lockdiscovery/>" }
            let active = (deepLocks + (locks[name.name] ?? [])).filter { $0.covers(name) }
            return
                "<D:lockdiscovery>" + active.map { $0.xml(collection: entry.path.names[0], below: basePath) }.joined()
                + "</D:lockdiscovery>"
        }
    }
}
