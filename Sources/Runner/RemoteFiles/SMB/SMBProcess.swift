import CSMBClient
import Glibc
import JSON
import JobKit
import ProcessKit

/// A process that runs `share_client.py`, which describes the frames. It has one login, and is killed to cancel a call.
final class SMBProcess: ReusableSession {
    private static let python = "/usr/bin/python3"
    private static let kinds = (json: UInt8(ascii: "J"), data: UInt8(ascii: "D"))

    let openedAt = Attempt.now
    /// Whoever takes an idle process sets this first.
    unowned var session: RemoteSession
    /// Completes "cannot …" in a failure.
    var purpose = ""
    private let folder: RunnerFolder
    private let process: ChildProcess
    private let channel: Descriptor

    init(_ session: RemoteSession) throws {
        guard access(Self.python, X_OK) == 0 else {
            throw JobFailure.unsupported("SMB needs Python on this runner. Run: apt-get install python3 libsmbclient")
        }
        var ends: [Int32] = [-1, -1]
        socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends)
        let own = try Descriptor(ends[0], "open", "a socket")
        defer { close(ends[1]) }
        let made = try RunnerFolder()
        do {
            let home = try Files.absolute(made.home)
            try Files.write(Array(String(cString: smbClientScript()).utf8), to: home + "/share_client.py")
            // The runner's environment may hold credentials.
            process = try ChildProcess(
                ["/usr/bin/env", "-i", "LANG=C.UTF-8", "HOME=\(home)", Self.python, "-IS", home + "/share_client.py"],
                output: .descriptor(ends[1]),
                errors: home + "/errors"
            )
        } catch {
            made.remove()
            throw JobFailure("NOT_STARTED", "The SMB client cannot be started: \(error)")
        }
        (self.session, folder, channel) = (session, made, own)
    }

    deinit {
        quit()
        folder.remove()
    }

    var isRunning: Bool { process.isRunning }

    func quit() { process.kill() }

    func send(_ request: JSONValue) throws { try send(Self.kinds.json, request.serialized()) }

    /// - Returns: false if the process has replied instead of taking all of it.
    @discardableResult
    func send(data: [UInt8]) throws -> Bool { try send(Self.kinds.data, data) }

    /// Passes on data until the reply comes.
    func reply(receive: RemoteSession.Receiver = { _ in }) throws -> JSONObject {
        var header = [UInt8](repeating: 0, count: 5)
        var buffer: [UInt8] = []
        while true {
            try fill(&header, count: header.count)
            var size = header.dropFirst().reduce(0) { $0 << 8 | Int($1) }
            if header[0] == Self.kinds.json {
                try session.checkListing(bytes: size, purpose)
                var json = [UInt8](repeating: 0, count: size)
                try fill(&json, count: size)
                guard let reply = (try? JSONParser.parse(json))?.objectValue else { throw ended }
                return reply
            }
            if buffer.isEmpty { buffer = [UInt8](repeating: 0, count: FileSource.pieceBytes) }
            while size > 0 {
                let count = min(size, buffer.count)
                try fill(&buffer, count: count)
                try buffer[..<count].withUnsafeBytes(receive)
                size -= count
            }
        }
    }

    @discardableResult
    private func send(_ kind: UInt8, _ content: [UInt8]) throws -> Bool {
        let header = [kind] + [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: content.count >> $0) }
        for bytes in [header, content] {
            var done = 0
            while done < bytes.count {
                guard try wait(for: POLLIN | POLLOUT) & POLLIN == 0 else { return false }
                let count = bytes[done...].withUnsafeBytes {
                    Glibc.send(channel.number, $0.baseAddress, $0.count, Int32(MSG_DONTWAIT | MSG_NOSIGNAL))
                }
                guard count >= 0 || errno == EAGAIN || errno == EINTR else { throw ended }
                done += max(0, count)
            }
        }
        return true
    }

    private func fill(_ buffer: inout [UInt8], count: Int) throws {
        var done = 0
        while done < count {
            _ = try wait(for: POLLIN)
            let got = buffer.withUnsafeMutableBytes {
                read(channel.number, $0.baseAddress?.advanced(by: done), count - done)
            }
            guard got > 0 || got < 0 && errno == EINTR else { throw ended }
            done += max(0, got)
        }
    }

    private func wait(for events: Int32) throws -> Int32 {
        let deadline = Attempt.now + Int64(RemoteSession.silenceSeconds) * 1_000
        while Attempt.now < deadline {
            try session.check()
            var entry = pollfd(fd: channel.number, events: Int16(events), revents: 0)
            if poll(&entry, 1, 100) > 0 { return Int32(entry.revents) }
        }
        throw session.failure("NETWORK", purpose, "there was no response for \(RemoteSession.silenceSeconds) seconds")
    }

    private var ended: JobFailure {
        let last = Files.text(folder.home + "/errors")?.split(separator: "\n").last
        return session.failure("NETWORK", purpose, "the SMB client has ended" + (last.map { ": \(quoted($0))" } ?? ""))
    }
}
