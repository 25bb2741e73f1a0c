import Glibc
import ProcessKit

/// A blocking connection to a mail server, with or without TLS. One thread at a time may use it.
package final class MailSocket {
    private static let connectSeconds = 10
    private static let bufferBytes = 64 << 10

    package let server: MailServer
    /// Called before every read and write, and ten times a second while waiting. It throws to give up.
    package var check: () throws -> Void
    /// For how long the server may be silent, or take no data.
    package var patienceSeconds = 60
    private var descriptor: Int32 = -1
    private var tls: TLSSession?
    private var buffer = [UInt8](repeating: 0, count: MailSocket.bufferBytes)
    private var unread = 0..<0

    /// - Parameter admit: gets each address that the name resolves to, as 4 or 16 bytes, and throws to refuse it.
    package init(
        _ server: MailServer,
        check: @escaping () throws -> Void,
        admit: ([UInt8]) throws -> Void = { _ in }
    ) throws {
        (self.server, self.check) = (server, check)
        // OpenSSL writes without MSG_NOSIGNAL.
        signal(SIGPIPE, SIG_IGN)
        var (hints, list) = (addrinfo(), UnsafeMutablePointer<addrinfo>?.none)
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        let status = getaddrinfo(server.host, String(server.port), &hints, &list)
        guard status == 0, let first = list else {
            throw MailFailure.network("cannot resolve \(server.host): \(String(cString: gai_strerror(status)))")
        }
        defer { freeaddrinfo(first) }
        var (refusal, failure): ((any Error)?, MailFailure?)
        for peer in sequence(first: first, next: { $0.pointee.ai_next }) where descriptor < 0 {
            do { try admit(Self.address(of: peer.pointee)) } catch {
                refusal = error
                continue
            }
            if let reason = try connect(to: peer.pointee) {
                failure = .network("cannot connect to \(server.name): \(reason)")
            }
        }
        if descriptor < 0, let error = failure ?? refusal { throw error }
        if server.security == .fromStart { try startTLS() }
    }

    deinit {
        tls = nil
        if descriptor >= 0 { close(descriptor) }
    }

    private static func address(of peer: addrinfo) -> [UInt8] {
        let bytes = UnsafeRawBufferPointer(start: peer.ai_addr, count: Int(peer.ai_addrlen))
        return Array(peer.ai_family == AF_INET ? bytes[4..<8] : bytes[8..<24])
    }

    /// - Returns: why it has failed.
    private func connect(to peer: addrinfo) throws -> String? {
        descriptor = socket(
            peer.ai_family,
            Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue),
            0
        )
        var error = descriptor >= 0 && Glibc.connect(descriptor, peer.ai_addr, peer.ai_addrlen) == 0 ? 0 : errno
        var size = socklen_t(MemoryLayout<Int32>.size)
        if error == EINPROGRESS {
            error = ETIMEDOUT
            // An address without a route must leave time for the next one.
            if try wait(for: POLLOUT, until: Self.deadline(in: peer.ai_next == nil ? Self.connectSeconds : 3)) {
                getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &error, &size)
            }
        }
        guard error == 0 else {
            if descriptor >= 0 { close(exchange(&descriptor, with: -1)) }
            return SystemText.message(error)
        }
        var isOn: Int32 = 1
        setsockopt(descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, &isOn, size)
        return nil
    }

    /// This end's address, as SMTP writes it: `[192.0.2.1]` or `[IPv6:2001:db8::1]`.
    var addressLiteral: String {
        var (own, size) = (sockaddr_storage(), socklen_t(MemoryLayout<sockaddr_storage>.size))
        var text = [CChar](repeating: 0, count: 128)
        withUnsafeMutablePointer(to: &own) { pointer in
            let address = UnsafeMutableRawPointer(pointer).assumingMemoryBound(to: sockaddr.self)
            getsockname(descriptor, address, &size)
            getnameinfo(address, size, &text, 128, nil, 0, NI_NUMERICHOST)
        }
        // An interface may follow a percent sign.
        let bytes = text.map { UInt8(bitPattern: $0) }.prefix { $0 != 0 && $0 != UInt8(ascii: "%") }
        return "[\(own.ss_family == AF_INET6 ? "IPv6:" : "")\(String(decoding: bytes, as: UTF8.self))]"
    }

    package func startTLS() throws {
        // Anybody on the way could have put it there, and it would be taken for a protected response.
        guard unread.isEmpty else { throw MailFailure("TLS", "\(server.name) sent data before the TLS handshake") }
        let trust = TLSSession.Trust(
            host: server.host,
            authorityFiles: server.authorityFiles,
            authorities: server.authorities ?? ""
        )
        let session: TLSSession
        do { session = try TLSSession(descriptor: descriptor, trust: trust) } catch {
            throw MailFailure("TLS", error.description)
        }
        tls = session
        do {
            _ = try insist(POLLIN) { session.connect() }
        } catch let failure as MailFailure {
            guard let reason = session.distrust else { throw failure }
            throw MailFailure("TLS", "the certificate of \(server.name) is not trusted: \(reason)")
        }
    }

    // MARK: Reading and writing

    package func write(line: String) throws { try write(Array((line + "\r\n").utf8)) }

    package func write(_ bytes: [UInt8]) throws {
        try bytes.withUnsafeBytes { bytes in
            var offset = 0
            while let start = bytes.baseAddress.map({ $0 + offset }), offset < bytes.count {
                let count = min(bytes.count - offset, Self.bufferBytes)
                offset += try insist(POLLOUT) {
                    tls?.write(UnsafeRawBufferPointer(start: start, count: count)) ?? send(descriptor, start, count, 0)
                }
            }
        }
    }

    /// The next line, without its end.
    package func readLine(limit: Int) throws -> String {
        var line: [UInt8] = []
        while line.last != 10 {
            try fill()
            let end = buffer[unread].firstIndex(of: 10).map { $0 + 1 } ?? unread.upperBound
            line += try read(upTo: end - unread.lowerBound)
            guard line.count <= limit else {
                throw MailFailure.network("\(server.name) sent a line of more than \(limit) bytes")
            }
        }
        return String(decoding: line.dropLast(line.dropLast().last == 13 ? 2 : 1), as: UTF8.self)
    }

    /// At least one byte.
    package func read(upTo count: Int) throws -> [UInt8] {
        try fill()
        let piece = Array(buffer[unread.prefix(count)])
        unread = unread.dropFirst(count)
        return piece
    }

    /// - Returns: false if nothing has arrived by the deadline.
    package func waitForInput(until deadline: Int64) throws -> Bool {
        guard unread.isEmpty else { return true }
        let count = try transfer(POLLIN, until: deadline) {
            buffer.withUnsafeMutableBytes { tls?.read(into: $0) ?? recv(descriptor, $0.baseAddress, $0.count, 0) }
        }
        unread = 0..<(count ?? 0)
        return count != nil
    }

    package static func deadline(in seconds: Int) -> Int64 {
        MonotonicClock.nanoseconds() + Int64(seconds) * 1_000_000_000
    }

    private var silence: MailFailure { .network("\(server.name) did not respond within \(patienceSeconds) s") }

    private func fill() throws {
        guard try waitForInput(until: Self.deadline(in: patienceSeconds)) else { throw silence }
    }

    private func insist(_ events: Int32, _ call: () -> Int) throws -> Int {
        guard let count = try transfer(events, until: Self.deadline(in: patienceSeconds), call) else { throw silence }
        return count
    }

    /// Repeats a call of the system or of OpenSSL until it makes progress. Nil if the deadline comes first.
    private func transfer(_ events: Int32, until deadline: Int64, _ call: () -> Int) throws -> Int? {
        while true {
            try check()
            errno = 0
            let count = call()
            let number = errno
            if count > 0 { return count }
            let isBlocked = count < 0 && (number == EAGAIN || number == EINTR)
            let awaited = if let tls { tls.awaitedEvents(after: count) } else { isBlocked ? events : nil }
            guard let awaited else {
                let reason = tls?.failure ?? (number == 0 ? "the server closed it" : SystemText.message(number))
                throw MailFailure.network("the connection to \(server.name) was lost: \(reason)")
            }
            guard try wait(for: awaited, until: deadline) else { return nil }
        }
    }

    private func wait(for events: Int32, until deadline: Int64) throws -> Bool {
        var entry = pollfd(fd: descriptor, events: Int16(events), revents: 0)
        while poll(&entry, 1, 100) <= 0 {
            try check()
            if MonotonicClock.nanoseconds() >= deadline { return false }
        }
        return true
    }
}
