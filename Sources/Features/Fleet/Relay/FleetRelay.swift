import Basics
import OutboundHTTP
import Synchronization

/// A request for the API of another cluster.
package struct RelayedRequest: Sendable {
    /// The header fields that are passed on. No cookie and no credentials of the caller are among them.
    package static let fieldNames = ["Content-Type", "Idempotency-Key", "Last-Event-ID"]

    package let method: String
    /// Path and query.
    let target: String
    package var fields: [(name: String, value: String)] = []
    package var body: [UInt8] = []

    /// - Parameter line: like `POST /v2/jobs/search?consistency=stale`.
    /// - Throws: `FleetFailure.invalid` for what is not of the API, and for its fleet, sessions and scoped tokens.
    package init(line: String) throws {
        let form = /(GET|POST|PUT|PATCH|DELETE) (\/(?:v2\/|thalweg\/v1\/|metrics$)[A-Za-z0-9\/%?=&,:@*_.~!'()+-]*)/
        guard line.utf8.count <= 4_096, let match = line.wholeMatch(of: form),
            !["/thalweg/v1/fleet", "/thalweg/v1/session", "/thalweg/v1/scoped-tokens"]
                .contains(where: match.2.hasPrefix),
            !["/..", "/./", "//", "%2e"].contains(where: { match.2.lowercased().contains($0) })
        else {
            throw FleetFailure.invalid("Only requests of the API, like 'GET /v2/topology', can be relayed")
        }
        (method, target) = (String(match.1), String(match.2))
    }

    /// Whether it changes nothing.
    package var isRead: Bool {
        let path = target.prefix { $0 != "?" }
        let queries = ["/search", "/v1/schedule-preview", "/v1/services/listing", "/v1/validation"]
        let isQuery = queries.contains(where: path.hasSuffix)
        return method == "GET" || method == "POST" && (isQuery || path.contains("/statistics/"))
    }
}

/// The response of another cluster.
package struct RelayedReply: Sendable {
    private static let bodyLimit = 32 << 20
    private static let lineLimit = 1 << 20

    fileprivate let response: OutboundResponse

    package var status: Int { response.status }

    /// Without parameters.
    package var mediaType: String {
        String((response.headers.first(name: "Content-Type") ?? "").lowercased().prefix { $0 != ";" })
    }

    /// Reads the body to its end.
    ///
    /// - Parameter spill: takes the bytes received, whenever that is a mebibyte or more.
    /// - Returns: the rest.
    /// - Throws: `FleetFailure.unreachable`, and what `spill` throws.
    package func body(spilling spill: ([UInt8]) async throws -> Void) async throws -> [UInt8] {
        let failure = FleetFailure.unreachable(
            "The other cluster's response is incomplete or larger than \(Self.bodyLimit >> 20) MiB. Try again"
        )
        var (rest, count) = ([UInt8](), 0)
        while true {
            let piece: [UInt8]?
            do { piece = try await response.body.next() } catch { throw failure }
            guard let piece else { return rest }
            count += piece.count
            guard count <= Self.bodyLimit else { throw failure }
            rest += piece
            if rest.count >= Self.lineLimit { try await spill(exchange(&rest, with: [])) }
        }
    }

    /// Gives whole lines as they come, until the body ends or breaks off, or they may not be passed on any more.
    package func passLines(to write: (String) -> Void, while isAllowed: () async -> Bool) async {
        var rest: [UInt8] = []
        while rest.count <= Self.lineLimit, let piece = try? await response.body.next(), await isAllowed() {
            rest += piece
            guard let end = rest.lastIndex(of: UInt8(ascii: "\n")) else { continue }
            write(String(decoding: rest[...end], as: UTF8.self))
            rest.removeFirst(end + 1)
        }
    }
}

extension FleetRegistry {
    /// Made when it is first needed, and kept with its connections as long as the process lives.
    private static let client = OutboundClient(
        .init(
            connectTimeout: .seconds(3),
            readTimeout: .seconds(60),
            // Each event stream keeps one.
            connections: 300,
            proxies: .none
        )
    )

    /// Sends a request with the member's token. A read tries all of its nodes; a change is sent once, and the next one
    /// goes to another node if this one failed.
    ///
    /// - Throws: `FleetFailure`.
    package func send(_ relayed: RelayedRequest, to member: FleetMember) async throws -> RelayedReply {
        var reason = ""
        let first = failures.withLock { $0[member.name] ?? 0 }
        for turn in first..<first + (relayed.isRead ? member.addresses.count : 1) {
            let address = member.addresses[turn % member.addresses.count]
            try check(address)
            var request = OutboundRequest(
                RequestMethod(rawValue: relayed.method),
                "\(address)\(relayed.target)",
                headers: HeaderList(relayed.fields),
                body: .bytes(relayed.body)
            )
            if let token = member.token { request.headers.add(name: "Authorization", value: "Bearer \(token)") }
            request.security = member.security
            let response: OutboundResponse
            do {
                response = try await Self.client.send(request, timeout: .seconds(relayed.isRead ? 15 : 60))
            } catch {
                if Task.isCancelled { break }
                let isInsecure =
                    if case .tls(let problem)? = (error as? OutboundFailure)?.reason { problem != .timedOut } else {
                        false
                    }
                reason = isInsecure ? "\(address) has no certificate that is trusted" : "\(address) does not answer"
                if member.addresses.count > 1 { failures.withLock { $0[member.name] = turn + 1 } }
                continue
            }
            // Passed on, it would tell the caller that their own session has ended.
            guard response.status != 401 else {
                throw FleetFailure.unreachable("Cluster '\(member.name)' refuses the token; add it with a valid one")
            }
            return RelayedReply(response: response)
        }
        throw FleetFailure.unreachable("Cluster '\(member.name)' cannot be reached: \(reason)")
    }
}
