import Glibc

/// Asks the kernel which user of this machine has the other end of a TCP connection.
package enum SocketOwner {
    private struct Entry {
        let user: uid_t
        /// 0 once its program has closed it. The kernel may then report root as its user.
        let inode: UInt64
    }

    /// What the kernel reports for all users that this process's user namespace lacks; nil if it has them all.
    package static let hiddenUser: UInt32? = {
        let map = lines(of: "/proc/self/uid_map")
        guard !map.isEmpty, map != [["0", "0", "4294967295"]] else { return nil }
        return lines(of: "/proc/sys/kernel/overflowuid").first?.first.flatMap { uid_t($0) } ?? 65_534
    }()

    /// Nil for a client on another machine, one that has closed its socket, and a hidden user.
    package static func user(at remote: NetworkAddress, connectedTo local: NetworkAddress) -> UInt32? {
        known(ask(remote, local) ?? search(remote, local))
    }

    /// The same without netlink, which a sandbox may forbid. It reads the list of all connections.
    package static func listedUser(at remote: NetworkAddress, connectedTo local: NetworkAddress) -> UInt32? {
        known(search(remote, local))
    }

    private static func known(_ entry: Entry?) -> uid_t? {
        entry.flatMap { $0.inode == 0 || $0.user == hiddenUser ? nil : $0.user }
    }

    /// See sock_diag(7). Glibc has no names for its structures.
    private static func ask(_ remote: NetworkAddress, _ local: NetworkAddress) -> Entry? {
        let (socketDiagnosis, byFamily): (Int32, UInt16) = (4, 20)
        let link = socket(AF_NETLINK, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), socketDiagnosis)
        guard link >= 0 else { return nil }
        defer { close(link) }
        func bytes(_ number: some FixedWidthInteger) -> [UInt8] { withUnsafeBytes(of: number) { Array($0) } }
        func zeros(_ count: Int) -> [UInt8] { Array(repeating: 0, count: count) }
        let ports = bytes(UInt16(remote.port).bigEndian) + bytes(UInt16(local.port).bigEndian)
        let addresses = [remote, local].flatMap { $0.bytes + zeros(16 - $0.bytes.count) }
        let header = [bytes(UInt32(72)), bytes(byFamily), bytes(UInt16(1)), zeros(8)]
        let query = [[UInt8(remote.family), UInt8(IPPROTO_TCP), 0, 0], bytes(UInt32.max)]
        let request = Array((header + query + [ports, addresses, zeros(4), bytes(UInt64.max)]).joined())
        var reply = zeros(1_024)
        guard send(link, request, request.count, 0) == request.count,
            recv(link, &reply, 1_024, Int32(MSG_DONTWAIT)) >= 88,
            // Without such a connection, the kernel may describe a socket that listens on the port.
            Array(reply[4..<6]) == bytes(byFamily), Array(reply[20..<24]) == ports
        else { return nil }
        return reply.withUnsafeBytes {
            let inode = $0.loadUnaligned(fromByteOffset: 84, as: UInt32.self)
            return Entry(user: $0.loadUnaligned(fromByteOffset: 80, as: uid_t.self), inode: UInt64(inode))
        }
    }

    private static func search(_ remote: NetworkAddress, _ local: NetworkAddress) -> Entry? {
        // Either end may use a socket of IPv6 for an address of IPv4.
        let mapping = [UInt8](repeating: 0, count: 10) + [255, 255]
        func text(_ address: NetworkAddress, isIPv6: Bool) -> Substring {
            func hexadecimal(_ number: UInt32, _ width: Int) -> String {
                String(("0000000" + String(number, radix: 16, uppercase: true)).suffix(width))
            }
            let long = address.isIPv6 ? address.bytes : mapping + address.bytes
            let bytes = !isIPv6 && long.starts(with: mapping) ? Array(long.suffix(4)) : long
            let words = stride(from: 0, to: bytes.count, by: 4).map { offset in
                hexadecimal(bytes.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: offset, as: UInt32.self) }, 8)
            }
            return "\(words.joined()):\(hexadecimal(UInt32(address.port), 4))"[...]
        }
        for isIPv6 in [false, true] {
            let ends = [text(remote, isIPv6: isIPv6), text(local, isIPv6: isIPv6)]
            let rows = lines(of: isIPv6 ? "/proc/net/tcp6" : "/proc/net/tcp", with: ends.joined(separator: " "))
            // sl local_address rem_address st tx:rx tr:when retrnsmt uid timeout inode
            if let row = rows.first(where: { $0.count > 9 }), let user = uid_t(row[7]), let inode = UInt64(row[9]) {
                return Entry(user: user, inode: inode)
            }
        }
        return nil
    }

    /// The words of the lines that contain a text.
    private static func lines(of path: String, with text: String = "") -> [[Substring]] {
        guard let file = fopen(path, "re") else { return [] }
        defer { fclose(file) }
        var found: [[Substring]] = []
        withUnsafeTemporaryAllocation(of: CChar.self, capacity: 512) { space in
            while let line = fgets(space.baseAddress, 512, file) {
                if strstr(line, text) != nil {
                    found.append(String(cString: line).split(whereSeparator: \.isWhitespace))
                }
            }
        }
        return found
    }
}
