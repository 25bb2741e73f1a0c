/// The method of an HTTP request. Methods are case-sensitive (RFC 9110, section 9.1).
package struct RequestMethod: Hashable, Sendable, CustomStringConvertible {
    package let rawValue: String

    package init(rawValue: String) { self.rawValue = rawValue }

    package var description: String { self.rawValue }

    package static var GET: Self { Self(rawValue: "GET") }
    package static var HEAD: Self { Self(rawValue: "HEAD") }
    package static var POST: Self { Self(rawValue: "POST") }
    package static var PUT: Self { Self(rawValue: "PUT") }
    package static var PATCH: Self { Self(rawValue: "PATCH") }
    package static var DELETE: Self { Self(rawValue: "DELETE") }
    package static var OPTIONS: Self { Self(rawValue: "OPTIONS") }

    // WebDAV (RFC 4918).
    package static var COPY: Self { Self(rawValue: "COPY") }
    package static var MOVE: Self { Self(rawValue: "MOVE") }
    package static var MKCOL: Self { Self(rawValue: "MKCOL") }
    package static var PROPFIND: Self { Self(rawValue: "PROPFIND") }
    package static var PROPPATCH: Self { Self(rawValue: "PROPPATCH") }
    package static var LOCK: Self { Self(rawValue: "LOCK") }
    package static var UNLOCK: Self { Self(rawValue: "UNLOCK") }
}

extension RequestMethod {
    /// GET, or HEAD, which is the same without the response's body.
    package var isRetrieval: Bool { self == .GET || self == .HEAD }
}
