import NIOCore
import HTTPMessages

/// A request that is being received.
struct IncomingRequest {
    let head: RequestHead
    let target: Target
    var body = IncomingBody()
    private var count = 0
    private let budget: BodyBudget

    init(_ head: RequestHead, target: Target, budget: BodyBudget) {
        self.budget = budget
        self.head = head
        self.target = target
    }

    /// Whether `Content-Length` exceeds the limit.
    var announcesTooMuch: Bool { (self.announcedLength ?? 0) > self.target.bodyLimit }

    /// Whether the client waits for 100 Continue before it sends its body (RFC 9110, section 10.1.1).
    var waitsForContinue: Bool {
        guard self.count == 0, self.head.version == .http1_1 else { return false }
        return self.head.headers.first(name: "Expect")?.lowercased() == "100-continue"
    }

    private var announcedLength: Int? { self.head.headers.first(name: "Content-Length").flatMap { Int($0) } }

    /// Takes a part of the body.
    ///
    /// - Returns: why the part is not kept; nil if it is.
    mutating func append(_ part: ByteBuffer) -> Problem? {
        let (count, isOverflow) = self.count.addingReportingOverflow(part.readableBytes)
        guard !isOverflow, count <= self.target.bodyLimit else { return .tooLarge(limit: self.target.bodyLimit) }
        self.count = count
        guard self.target.keepsBody else { return nil }
        return self.body.append(part, budget: self.budget) ? nil : .noRoomForBody
    }

    /// - Parameter refusal: why the rest of the body is not read; nil if it is complete.
    func request(refusal: Problem?) -> Request {
        Request(
            method: self.head.method,
            target: self.target,
            headers: self.head.headers,
            content: refusal == nil ? self.body : IncomingBody(),
            refusal: refusal
        )
    }
}

extension RequestHead {
    /// The error status for an ambiguous head, which a proxy might have parsed differently; nil if it is valid.
    var refusal: Int? {
        let hosts = self.headers["Host"].count
        // RFC 9112, sections 3.2 and 6.1.
        guard hosts == 1 || hosts == 0 && self.version == .http1_0 else { return 400 }
        let codings = self.headers["Transfer-Encoding"]
        guard !codings.isEmpty else { return nil }
        if self.version == .http1_0 { return 400 }
        return codings.count == 1 && codings[0].lowercased() == "chunked" ? nil : 501
    }

    /// Converts an absolute-form target to a path and a `Host` header (RFC 9112, section 3.2.2).
    var inOriginForm: RequestHead {
        guard self.uri.utf8.first != UInt8(ascii: "/"),
            let scheme = ["http://", "https://"].first(where: { self.uri.prefix($0.count).lowercased() == $0 })
        else { return self }
        let rest = self.uri.dropFirst(scheme.count)
        let host = rest.prefix { $0 != "/" && $0 != "?" }
        var head = self
        head.headers.set(name: "Host", value: String(host))
        head.uri = (rest[host.endIndex...].first == "/" ? "" : "/") + rest[host.endIndex...]
        return head
    }
}
