import OutboundHTTP
import System

/// Why no response arrived, and whether the request was definitely not executed.
enum TransportProblem: Error, Equatable {
    /// No connection was made; nothing was sent.
    case notConnected(String)
    /// No encrypted connection was made; nothing was sent.
    case notSecured(String)
    /// No response before the timeout.
    case timedOut
    /// The node has stopped answering while the request was open.
    case fellSilent
    /// The connection broke after the request was sent, or may have been.
    case connectionLost(String)

    init(_ error: any Error) {
        if let problem = error as? TransportProblem {
            self = problem
            return
        }
        guard let failure = error as? OutboundFailure else {
            self = .connectionLost(String(describing: error))
            return
        }
        switch failure.reason {
        case .timedOut: self = .timedOut
        case .tls(let problem): self = .notSecured(Self.tlsReason(problem) ?? failure.description)
        case .unreachable(let number): self = .notConnected(SystemInfo.description(of: number))
        default: self = failure.isUnsent ? .notConnected(failure.description) : .connectionLost(failure.description)
        }
    }

    var isUnsent: Bool {
        switch self {
        case .notConnected, .notSecured: true
        case .timedOut, .fellSilent, .connectionLost: false
        }
    }

    /// What is wrong and what to do; nil if there is no advice.
    private static func tlsReason(_ problem: OutboundFailure.TLSProblem) -> String? {
        switch problem {
        case .notSpoken: "it does not speak TLS; try http:// instead of https://"
        case .untrusted(let refusal): refusal.lacksAuthority ? "\(refusal); name its authority with --ca-file" : nil
        case .wrongName: "its certificate is for another name; use a name or address that it lists"
        case .clientRefused: "it does not accept this client; set THALWEG_CERT_FILE and THALWEG_KEY_FILE"
        case .unusable(let failure): "--ca-file cannot be used. \(failure)"
        case .timedOut: nil
        case .other(let text):
            "the handshake failed (\(text)); check the address, --ca-file, and whether it wants THALWEG_CERT_FILE and "
                + "THALWEG_KEY_FILE"
        }
    }

    /// One sentence with what to do next.
    func failure(for request: APIRequest, at address: ServerAddress) -> ClientFailure {
        switch self {
        case .notConnected(let reason):
            var failure = ClientFailure(
                code: .unavailable,
                message: "cannot reach \(address.base): \(reason); "
                    + "is the server running? start one with: thalweg serve"
            )
            failure.isUnreachable = true
            return failure
        case .notSecured(let reason):
            return ClientFailure(
                code: .unavailable,
                message: "cannot make a secure connection to \(address.base): \(reason)"
            )
        case .timedOut:
            return ClientFailure(
                code: .unknown,
                message: "no response from \(address.base) for \(request.subject) within "
                    + "\(DurationArgument(milliseconds: Int64(request.timeout.wholeMilliseconds))); the request "
                    + "may have been applied, so check before you repeat it"
            )
        case .fellSilent:
            return ClientFailure(
                code: request.isRead ? .unavailable : .unknown,
                message: "\(address.base) stopped responding before the response for \(request.subject) arrived"
                    + (request.isRead ? "" : "; the request may still be applied, so check before you repeat it")
            )
        case .connectionLost(let reason):
            return ClientFailure(
                code: request.isRead ? .unavailable : .unknown,
                message: "lost the connection to \(address.base) before the response for \(request.subject) arrived: "
                    + (request.isRead ? reason : "\(reason); check before you repeat it")
                    + (address.isSecure ? "" : "; if it serves TLS, use https://")
            )
        }
    }
}
