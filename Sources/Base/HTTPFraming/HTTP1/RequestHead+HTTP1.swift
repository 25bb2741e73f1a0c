package import Basics

extension RequestHead {
    /// RFC 9112, section 3.
    init(requestLine line: ArraySlice<UInt8>) throws(MalformedRequest) {
        let method = line.prefix { (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains($0) || $0 == UInt8(ascii: "-") }
        guard !method.isEmpty, line[method.endIndex...].first == UInt8(ascii: " ") else { throw .invalid }
        let target = line[(method.endIndex + 1)...].prefix { !HeaderSyntax.isBlank($0) }
        let rest = line[target.endIndex...]
        let isCurrent = rest.elementsEqual(" HTTP/1.1".utf8)
        guard !target.isEmpty, isCurrent || rest.elementsEqual(" HTTP/1.0".utf8) else { throw .invalid }
        self.init(
            method: RequestMethod(rawValue: String(decoding: method, as: UTF8.self)),
            target: String(decoding: target, as: UTF8.self),
            version: isCurrent ? .http11 : .http10
        )
        self.headers.reserveCapacity(8)
    }

    /// Whether the client of an HTTP/1 connection may send another request (RFC 9112, section 9.3).
    package var keepsConnection: Bool {
        let options = self.headers.members(of: "Connection").map { $0.lowercased() }
        return !options.contains("close") && (self.version == .http11 || options.contains("keep-alive"))
    }

    /// RFC 9112, section 6.
    ///
    /// - Returns: nil for a chunked body.
    func bodyLength() throws(MalformedRequest) -> Int? {
        let lengths = self.headers["Content-Length"]
        let codings = self.headers["Transfer-Encoding"]
        guard !codings.isEmpty else {
            guard let text = lengths.first else { return 0 }
            guard lengths.count == 1, let length = Int(digits: text.utf8, radix: 10) else { throw .invalid }
            return length
        }
        guard lengths.isEmpty, self.version == .http11 else { throw .invalid }
        guard codings.count == 1, HeaderList.isSame(codings[0], "chunked") else { throw .unknownTransferCoding }
        return nil
    }

    /// Checks `Host`, and converts an absolute target to a path and that header (RFC 9112, section 3.2).
    mutating func resolveHost() throws(MalformedRequest) {
        let hosts = self.headers["Host"].count
        guard hosts == 1 || hosts == 0 && self.version == .http10 else { throw .invalid }
        let target = self.target.utf8
        guard target.first != UInt8(ascii: "/"), self.target != "*" else { return }
        let schemes = ["http://".utf8, "https://".utf8]
        guard let scheme = schemes.first(where: { target.lazy.map(HeaderSyntax.lowercased).starts(with: $0) }) else {
            throw .invalid
        }
        let rest = target.dropFirst(scheme.count)
        let host = rest.prefix { $0 != UInt8(ascii: "/") && $0 != UInt8(ascii: "?") }
        let path = rest[host.endIndex...]
        self.headers.set(name: "Host", value: String(decoding: host, as: UTF8.self))
        self.target = (path.first == UInt8(ascii: "/") ? "" : "/") + String(decoding: path, as: UTF8.self)
    }
}

extension Int {
    /// Unlike `Int(_:radix:)`, refuses a sign.
    init?(digits: some Collection<UInt8>, radix: Int) {
        guard digits.first != UInt8(ascii: "+"), digits.first != UInt8(ascii: "-") else { return nil }
        self.init(String(decoding: digits, as: UTF8.self), radix: radix)
    }
}
