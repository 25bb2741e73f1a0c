package import Basics
public import Records

/// Identifies a request for as long as a retry may arrive. A retry gets the first outcome.
public enum RequestID: Hashable, Sendable {
    /// A client chose the key, at most 256 bytes. The same key of another tenant names another request.
    case client(tenantID: String, key: String)
    /// A node numbered the request of a client that gave no key.
    case gateway(GatewayID, sequence: UInt64)

    public static func == (left: RequestID, right: RequestID) -> Bool {
        switch (left, right) {
        case (.client(let tenantID, let key), .client(let otherTenantID, let otherKey)):
            key.hasSameBytes(as: otherKey) && tenantID.hasSameBytes(as: otherTenantID)
        case (.gateway(let gateway, let sequence), .gateway(let otherGateway, let otherSequence)):
            sequence == otherSequence && gateway == otherGateway
        case (.client, .gateway), (.gateway, .client): false
        }
    }

    public func hash(into hasher: inout Hasher) {
        switch self {
        case .client(let tenantID, let key):
            tenantID.hashBytes(into: &hasher)
            key.hashBytes(into: &hasher)
        case .gateway(let gateway, let sequence):
            hasher.combine(gateway)
            hasher.combine(sequence)
        }
    }

    /// The fast path that `Dictionary` and `Set` use. Clients choose their keys, so those keep SipHash.
    public func _rawHashValue(seed: Int) -> Int {
        if case .gateway(let gateway, let sequence) = self { return gateway.rawHashValue(of: sequence, seed: seed) }
        var hasher = Hasher()
        hasher.combine(seed)
        hash(into: &hasher)
        return hasher.finalize()
    }

    /// A client's key within the default tenant.
    public static func client(_ key: String) -> RequestID { .client(tenantID: defaultTenantID, key: key) }

    public var lane: RequestLane {
        switch self {
        case .client: .client
        case .gateway(let gateway, _): gateway.lane
        }
    }
}

extension RequestID: CustomStringConvertible {
    public var description: String {
        switch self {
        case .client(let tenantID, let key): "'\(key)' of tenant '\(tenantID)'"
        case .gateway(let gateway, let sequence): "\(gateway.lane) \(sequence) of \(gateway.incarnation)"
        }
    }
}

/// One run of a node as an entry point for clients, and one lane of the requests that it numbers.
public struct GatewayID: Hashable, Sendable {
    /// Every lane but the clients' own.
    public var lane: RequestLane
    /// Drawn at random when the node starts; less than 2^63.
    public var incarnation: UInt64

    public init(_ lane: RequestLane, incarnation: UInt64) {
        self.lane = lane
        self.incarnation = incarnation & (.max >> 1)
    }

    /// The hash of one of its requests, which is looked up a dozen times. Nodes issue these numbers, so they can be
    /// hashed as cheaply as keys.
    func rawHashValue(of sequence: UInt64, seed: Int) -> Int {
        Key(Int64(bitPattern: incarnation ^ sequence ^ (UInt64(lane.rawValue) << 56)))._rawHashValue(seed: seed)
    }
}

/// Kinds of requests, by how long their receipts are kept. A node numbers each lane separately, so that a long-running
/// request does not hold back the receipts of quick ones.
public enum RequestLane: UInt8, NumberedWord, CaseIterable {
    /// The client gave an idempotency key, and may retry for a day.
    case client = 0
    /// A node numbered it, and repeats it for as long as the client waits.
    case commands = 1
    /// The same for activations of jobs, which wait for jobs.
    case polls = 2
    /// The same for creations that wait for the end of their instance.
    case results = 3
    /// Never repeated, so nothing is kept.
    case local = 4
}

/// What a request created: just enough to rebuild its response from the state. Never contains users' data.
public struct Receipt: Hashable, Sendable {
    /// The meaning of the numbers, as defined by the kind of command that left the receipt.
    package let kind: UInt16
    /// Keys, mostly.
    package let numbers: [Int64]

    package init(kind: UInt16, numbers: [Int64]) {
        self.kind = kind
        self.numbers = numbers
    }

    private static let madeKind: UInt16 = 4

    /// Success, without further content.
    package static let done = Receipt(kind: 0, numbers: [])
    /// The key of something that was created.
    package static func made(_ key: Key) -> Receipt { Receipt(kind: madeKind, numbers: [key.rawValue]) }

    /// The created key; nil for any other receipt.
    package var madeKey: Key? { kind == Receipt.madeKind ? numbers.first.map { Key($0) } : nil }
}

/// A request's receipt, kept for its retries.
public struct AnsweredRequest: Hashable, Sendable {
    package var id: RequestID
    /// Hash of the command.
    package var commandHash: Int64
    package var receipt: Receipt
    package var answeredAt: GroupTime

    package init(id: RequestID, commandHash: Int64, receipt: Receipt, answeredAt: GroupTime) {
        self.id = id
        self.commandHash = commandHash
        self.receipt = receipt
        self.answeredAt = answeredAt
    }
}

extension AnsweredRequest {
    /// The most idempotency keys that a group keeps.
    package static let keyLimit = 10_000_000

    package static func noRoom(among keys: Int) -> String {
        "\(keys) idempotency keys are kept, each for a day, and there is room for no more; try again later, or send "
            + "the request without a key"
    }

    /// - Throws: a rejection if the request's id was used for another command than that with this hash.
    package func check(isOf hash: Int64) throws {
        guard commandHash != hash, commandHash != CommandHash.unknown else { return }
        throw Rejection(
            .alreadyExists,
            "The idempotency key \(id) was already used for a different request. Use a new key for each new request"
        )
    }
}
