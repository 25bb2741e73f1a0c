import Basics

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

    /// Whether the route starts before the body has arrived.
    var isStreamed: Bool { self.target.mayStream && self.announcedLength ?? .max > BodyPipe.collectedBytes }

    private var announcedLength: Int? { self.head.headers.first(name: "Content-Length").flatMap { Int($0) } }

    /// Takes a part of the body.
    ///
    /// - Returns: why the part is not kept; nil if it is.
    mutating func append(_ part: [UInt8]) -> Problem? {
        let (count, isOverflow) = self.count.addingReportingOverflow(part.count)
        guard !isOverflow, count <= self.target.bodyLimit else { return .tooLarge(limit: self.target.bodyLimit) }
        self.count = count
        guard self.target.keepsBody else { return nil }
        return self.body.append(part, budget: self.budget) ? nil : .noRoomForBody
    }

    /// - Parameter refusal: why the rest of the body is not read; nil if it is complete.
    func request(refusal: Problem?, pipe: BodyPipe?) -> Request {
        Request(
            method: self.head.method,
            target: self.target,
            headers: self.head.headers,
            content: refusal == nil ? self.body : IncomingBody(),
            refusal: refusal,
            pipe: pipe
        )
    }
}

extension RequestHead {
    /// Whether the client waits for 100 Continue before it sends its body (RFC 9110, section 10.1.1).
    var expectsContinue: Bool {
        self.version != .http10 && self.headers.first(name: "Expect")?.lowercased() == "100-continue"
    }
}
