import Glibc

/// An IP address and a port.
package struct NetworkAddress: Sendable, Hashable, CustomStringConvertible {
    /// 4 or 16 bytes, in network order.
    package let bytes: [UInt8]
    package var port: Int
    /// The interface of a link-local IPv6 address.
    private var scope: UInt32 = 0

    /// Nil unless the text is an IPv4 or IPv6 address, without brackets, and the port is valid.
    package init?(ip: String, port: Int) {
        let isIPv6 = ip.utf8.contains(UInt8(ascii: ":"))
        var bytes = [UInt8](repeating: 0, count: isIPv6 ? 16 : 4)
        guard (0...65_535).contains(port), !ip.utf8.contains(0), inet_pton(isIPv6 ? AF_INET6 : AF_INET, ip, &bytes) == 1
        else { return nil }
        self.bytes = bytes
        self.port = port
    }

    package var isIPv6: Bool { self.bytes.count == 16 }

    package var ip: String {
        String(unsafeUninitializedCapacity: Int(INET6_ADDRSTRLEN)) { space in
            space.withMemoryRebound(to: CChar.self) { text in
                inet_ntop(self.family, self.bytes, text.baseAddress, socklen_t(text.count)).map { strlen($0) } ?? 0
            }
        }
    }

    package var description: String { self.isIPv6 ? "[\(self.ip)]:\(self.port)" : "\(self.ip):\(self.port)" }

    /// The addresses of a host, in the system's order of preference. Blocks, unless the host is an address itself.
    package static func resolve(_ host: String, port: Int) throws(NetworkError) -> [NetworkAddress] {
        guard (0...65_535).contains(port) else { throw NetworkError("\(port) is not a port. Use 0 to 65535") }
        if let address = NetworkAddress(ip: host, port: port) { return [address] }
        var hints = addrinfo()
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var list: UnsafeMutablePointer<addrinfo>?
        let code = getaddrinfo(host, String(port), &hints, &list)
        guard code == 0, let list else {
            throw NetworkError("Cannot resolve '\(host)': \(String(cString: gai_strerror(code)))")
        }
        defer { freeaddrinfo(list) }
        return sequence(first: list) { $0.pointee.ai_next }.compactMap { NetworkAddress($0.pointee.ai_addr) }
    }

    // MARK: The system's form

    var family: Int32 { self.isIPv6 ? AF_INET6 : AF_INET }

    private init?(_ address: UnsafePointer<sockaddr>) {
        switch Int32(address.pointee.sa_family) {
        case AF_INET:
            let fields = UnsafeRawPointer(address).loadUnaligned(as: sockaddr_in.self)
            self.bytes = withUnsafeBytes(of: fields.sin_addr) { Array($0) }
            self.port = Int(UInt16(bigEndian: fields.sin_port))
        case AF_INET6:
            let fields = UnsafeRawPointer(address).loadUnaligned(as: sockaddr_in6.self)
            self.bytes = withUnsafeBytes(of: fields.sin6_addr) { Array($0) }
            self.port = Int(UInt16(bigEndian: fields.sin6_port))
            self.scope = fields.sin6_scope_id
        default: return nil
        }
    }

    /// The address that a system call writes; nil if the call fails.
    init?(writtenBy call: (UnsafeMutablePointer<sockaddr>, UnsafeMutablePointer<socklen_t>) -> Int32) {
        var storage = sockaddr_storage()
        var size = socklen_t(MemoryLayout<sockaddr_storage>.size)
        let found = withUnsafeMutablePointer(to: &storage) { storage in
            storage.withMemoryRebound(to: sockaddr.self, capacity: 1) { call($0, &size) < 0 ? nil : NetworkAddress($0) }
        }
        guard let found else { return nil }
        self = found
    }

    /// Passes the address to a system call.
    func pass(to call: (UnsafePointer<sockaddr>, socklen_t) -> Int32) -> Int32 {
        func pass<Fields>(_ fields: Fields) -> Int32 {
            withUnsafePointer(to: fields) { fields in
                let address = UnsafeRawPointer(fields).assumingMemoryBound(to: sockaddr.self)
                return call(address, socklen_t(MemoryLayout<Fields>.size))
            }
        }
        guard self.isIPv6 else {
            var fields = sockaddr_in()
            fields.sin_family = sa_family_t(AF_INET)
            fields.sin_port = UInt16(self.port).bigEndian
            withUnsafeMutableBytes(of: &fields.sin_addr) { $0.copyBytes(from: self.bytes) }
            return pass(fields)
        }
        var fields = sockaddr_in6()
        fields.sin6_family = sa_family_t(AF_INET6)
        fields.sin6_port = UInt16(self.port).bigEndian
        fields.sin6_scope_id = self.scope
        withUnsafeMutableBytes(of: &fields.sin6_addr) { $0.copyBytes(from: self.bytes) }
        return pass(fields)
    }
}
