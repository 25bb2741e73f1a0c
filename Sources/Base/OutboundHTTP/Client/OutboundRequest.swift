package import Basics

/// A request for an `OutboundClient`.
package struct OutboundRequest: Sendable {
    /// Gives a body piece by piece to `write`, which returns when the connection has taken the piece.
    package typealias Producer = @Sendable (_ write: ([UInt8]) async throws -> Void) async throws -> Void

    package enum Body: Sendable {
        case bytes([UInt8])
        /// The producer runs at most once, and not before there is a connection. What it throws ends the request.
        case stream(length: Int?, Producer)
    }

    package var method: RequestMethod
    /// Its path and query are sent as they are written. Its login is ignored.
    package var url: String
    /// `Content-Length` and `Transfer-Encoding` are ignored, since the body decides them.
    package var headers: HeaderList
    package var body: Body?
    /// Replaces that of the client.
    package var security: ClientSecurity?

    package init(_ method: RequestMethod = .GET, _ url: String, headers: HeaderList = HeaderList(), body: Body? = nil) {
        self.method = method
        self.url = url
        self.headers = headers
        self.body = body
    }

    /// The body as it is announced. Methods that expect one send an empty one rather than none.
    var announcedBody: Body? {
        let isOptional = [.GET, .HEAD, .DELETE, RequestMethod(rawValue: "TRACE")].contains(method)
        switch body {
        case nil, .bytes([])?, .stream(0?, _)?: return isOptional ? nil : .bytes([])
        default: return body
        }
    }

    /// The header fields in libcurl's notation.
    ///
    /// - Throws: if the method or a field could change the meaning of the request. libcurl checks neither.
    func headerLines() throws(OutboundFailure) -> [String] {
        func isToken(_ text: String) -> Bool { !text.isEmpty && text.utf8.allSatisfy(HeaderSyntax.isToken) }
        guard isToken(method.rawValue) else { throw .unsent(.invalid("the method is not valid")) }
        // A name without a value keeps libcurl from adding that field.
        var lines = ["Accept", "Content-Type", "Expect"].filter { !headers.contains(name: $0) }.map { $0 + ":" }
        for (name, value) in headers {
            guard isToken(name) else { throw .unsent(.invalid("the name of a header is not valid")) }
            guard value.utf8.allSatisfy(HeaderSyntax.isValue) else {
                throw .unsent(.invalid("the header '\(name)' has a line break or a control character"))
            }
            if HeaderList.isSame(name, "Content-Length") || HeaderList.isSame(name, "Transfer-Encoding") { continue }
            lines.append(value.utf8.allSatisfy(HeaderSyntax.isBlank) ? name + ";" : "\(name): \(value)")
        }
        return lines
    }
}
