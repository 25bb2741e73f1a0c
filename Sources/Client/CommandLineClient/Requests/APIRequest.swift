import JSON

/// One request to the public REST API, complete but for the server's address: what is tested without a network.
struct APIRequest: Equatable, Sendable {
    /// The HTTP methods the client uses.
    enum Method: String, Equatable, Sendable {
        case get = "GET"
        case post = "POST"
        case put = "PUT"
        case patch = "PATCH"
        case delete = "DELETE"
    }

    static let standardRoot = "/v2"
    static let ownRoot = "/thalweg/v1"

    /// What is sent after the head.
    enum Body: Equatable, Sendable {
        case none
        case json(JSONValue)
        case multipart(MultipartForm)
    }

    let method: Method
    /// What stands before the path: Camunda 8's API, or what Thalweg adds to it.
    var root = APIRequest.standardRoot
    /// Path below the root, percent-encoded, beginning with a slash.
    let path: String
    var body: Body = .none
    /// A repetition of the request under the same key is answered, not executed again.
    var idempotencyKey: String? = nil
    /// The ETag that the latest version of an object must have.
    var ifMatch: String? = nil
    /// How long the answer may take before its fate is called unknown; for a transfer, how long nothing may move.
    var timeout: Duration = .seconds(30)

    /// In place of the connection's.
    var credentials: Credentials? = nil
    /// Whether `--tenant` does not apply.
    var isForAllTenants = false
    /// Whether the node may answer from what it has, without asking the leader.
    var isStale = false

    /// What the user wanted, as the object of a sentence: "process instance 42".
    let subject: String

    /// Whether it changes nothing, and so may be sent again whatever became of it.
    var isRead: Bool {
        self.method == .get || self.method == .post && self.path.prefix { $0 != "?" }.hasSuffix("/search")
    }
}
