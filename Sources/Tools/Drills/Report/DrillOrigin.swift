import Foundation
import JSON
import ProcessKit

/// When, where and by whom a drill was run.
struct DrillOrigin: Sendable {
    static var localUser: String { NSUserName() }

    /// As RFC 3339 writes it.
    var date = ""
    var clusterID = ""
    var clusterName: String?
    var version = ""
    var user = ""
    /// Under which the cluster keeps the report.
    var key: String?

    init() {}

    /// - Parameter about: what a node says of itself and the caller.
    init(about: JSONValue, key: String?) {
        self.date = Date.now.formatted(.iso8601)
        self.clusterID = about.text("clusterId")
        self.clusterName = about["name"].stringValue
        self.version = about.text("version")
        self.user = about["caller"]["username"].stringValue ?? Self.localUser
        self.key = key
    }
}
