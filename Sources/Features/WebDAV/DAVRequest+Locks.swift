import Authentication
import Basics
import HTTPAPI
import Objects
import Shares

extension DAVRequest {
    /// What office programs ask for.
    private static let defaultLockSeconds: Int64 = 3_600

    func lock() async throws -> Response {
        guard !call.request.body.isEmpty else { return try await refreshLock() }
        let info = try DAVElement.parse(call.request.body, root: "lockinfo")
        guard let scope = info["lockscope"], info["locktype"]?["write"] != nil else {
            throw ShareError(.invalid, "A lock needs a 'lockscope', and the 'locktype' 'write'")
        }
        let entry = try await target()
        var lock = ObjectLockRecord.blank
        (lock.name, lock.token, lock.owner) = (
            try share.lockName(of: path, entry), Self.newToken(), info["owner"]?.xml ?? ""
        )
        (lock.isExclusive, lock.isDeep) = (scope["shared"] == nil, try depth(["infinity", "0"]) != "0")
        if entry == nil {
            try await createFile(under: lock)
        } else {
            try await share.lock(lock, seconds: lockSeconds, isRefresh: false)
        }
        var response = response(entry == nil ? 201 : 200, with: lock)
        response.fields.append(("Lock-Token", "<\(lock.token)>"))
        return response
    }

    /// A lock on an unused name creates an empty file. The lock comes first, so that the file starts no run.
    private func createFile(under lock: ObjectLockRecord) async throws {
        var (holder, options) = (share, ShareUpload.Options())
        holder.lockTokens.append(lock.token)
        (options.size, options.isAtHand, options.condition) = (0, true, WriteCondition(exists: false))
        let upload = try await holder.beginUpload(to: path, options)
        try await share.lock(lock, seconds: lockSeconds, isRefresh: false)
        do {
            try await upload.receive(from: NoBytes())
        } catch {
            try? await share.unlock(lock.name, token: lock.token)
            throw error
        }
    }

    private func refreshLock() async throws -> Response {
        guard !share.lockTokens.isEmpty else {
            throw ShareError(.invalid, "Send 'lockinfo' to take a lock, or its token in the header 'If' to refresh it")
        }
        let name = try await share.lockName(of: path, target())
        let locks = try await share.locks(beside: path)
        guard let lock = locks.first(where: { $0.covers(name) && share.lockTokens.contains($0.token) }) else {
            throw ShareError(.conditionFailed, "The lock has expired. Take a new one")
        }
        try await share.lock(lock, seconds: lockSeconds, isRefresh: true)
        return response(200, with: lock)
    }

    func unlock() async throws -> Response {
        // Some clients leave out the brackets.
        guard let token = header("Lock-Token")?.filter({ !"<> ".contains($0) }) else {
            throw ShareError(.invalid, "Send the lock's token in the header 'Lock-Token'")
        }
        try await share.unlock(share.lockName(of: path, target()), token: token)
        return Response(status: 204)
    }

    /// The first value of the header `Timeout`, within the limits.
    private var lockSeconds: Int64 {
        guard let requested = header("Timeout")?.prefix(while: { $0 != "," }).lowercased() else {
            return Self.defaultLockSeconds
        }
        let seconds = requested.hasPrefix("second-") ? Int64(requested.dropFirst(7)) : nil
        return min(max(seconds ?? .max, ObjectLimits.lockSeconds.lowerBound), ObjectLimits.lockSeconds.upperBound)
    }

    private func response(_ status: Int, with lock: ObjectLockRecord) -> Response {
        let active = lock.xml(collection: path.names[0], below: call.basePath, seconds: lockSeconds)
        return Self.xmlResponse(status, "prop", "<D:lockdiscovery>\(active)</D:lockdiscovery>")
    }

    /// A random UUID, in the scheme that older clients expect.
    private static func newToken() -> String {
        var digits = Array(SecretHash.randomText(bytes: 16))
        (digits[12], digits[16]) = ("4", "8")
        for place in [20, 16, 12, 8] { digits.insert("-", at: place) }
        return "opaquelocktoken:" + String(digits)
    }
}

extension ObjectLockRecord {
    /// - Parameters:
    ///   - collection: as the client's URL has it.
    ///   - seconds: by default the time that is left.
    func xml(collection: String, below basePath: String, seconds: Int64? = nil) -> String {
        let names = name.name.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }
        let root = DAVPath.href([collection] + names, isFolder: name.isFolder, below: basePath)
        let seconds = seconds ?? max(1, (expiresAt - SystemClock.now) / 1_000)
        return """
            <D:activelock><D:locktype><D:write/></D:locktype>\
            <D:lockscope><D:\(isExclusive ? "exclusive" : "shared")/></D:lockscope>\
            <D:depth>\(isDeep ? "infinity" : "0")</D:depth>\(owner)<D:timeout>Second-\(seconds)</D:timeout>\
            <D:locktoken><D:href>\(token)</D:href></D:locktoken>\
            <D:lockroot><D:href>\(root)</D:href></D:lockroot></D:activelock>
            """
    }
}

private final class NoBytes: ByteSource {
    func read(_ count: Int, into take: (UnsafeRawBufferPointer) -> Void) async throws {}
}
