/// What precedes the body of an HTTP request.
package struct RequestHead: Sendable {
    package enum Version: Sendable {
        case http10
        case http11
        case http2
    }

    package var method: RequestMethod
    /// The path and query, as the client wrote them.
    package var target: String
    package var version: Version
    package var headers: HeaderList

    package init(method: RequestMethod, target: String, version: Version = .http11, headers: HeaderList = HeaderList())
    {
        self.method = method
        self.target = target
        self.version = version
        self.headers = headers
    }
}
