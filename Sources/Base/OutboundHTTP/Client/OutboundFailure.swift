import CCurl
import Glibc
package import System

/// Why a request has no response, or only a part of one.
package struct OutboundFailure: Error, Equatable, CustomStringConvertible {
    package enum Reason: Equatable, Sendable {
        /// The request or its settings cannot be used.
        case invalid(String)
        case unresolved(host: String)
        case unreachable(errorNumber: Int32)
        case connectTimeout
        case noFreeConnection
        case proxyRefused(status: Int)
        case tls(TLSProblem)
        case timedOut
        case closed
        /// The response is malformed, or the connection has failed in another way.
        case broken(String)
        case tooLarge(limit: Int)
    }

    package enum TLSProblem: Equatable, Sendable {
        case wrongName, notSpoken, timedOut
        case untrusted(ChainRefusal)
        /// The client's own certificates or key.
        case unusable(PEMFailure)
        /// The server does not accept the client's certificate, or wants one. With TLS 1.3 the client learns that only
        /// after it has sent the request, which a server that has failed the handshake does not execute.
        case clientRefused
        case other(String)
    }

    package let reason: Reason
    /// Whether it is certain that no byte of the request has left this process.
    package let isUnsent: Bool

    init(_ reason: Reason, isUnsent: Bool) {
        self.reason = reason
        self.isUnsent = isUnsent
    }

    static func unsent(_ reason: Reason) -> Self { Self(reason, isUnsent: true) }

    package var description: String {
        switch reason {
        case .invalid(let text), .broken(let text): text
        case .unresolved(let host): "the host name \(host) could not be resolved"
        case .unreachable(let number): String(cString: strerror(number))
        case .connectTimeout: "the connection attempt timed out"
        case .noFreeConnection: "no free connection in time"
        case .proxyRefused(407): "the proxy wants a login, or refuses the one in its address"
        case .proxyRefused(let status): "the proxy answered \(status)"
        case .tls(.untrusted(let refusal)): refusal.description
        case .tls(.wrongName): "its certificate is for another name"
        case .tls(.notSpoken): "it does not speak TLS"
        case .tls(.unusable(let failure)): failure.description
        case .tls(.timedOut): "the TLS handshake timed out"
        case .tls(.clientRefused): "it wants a client certificate, or refuses this one"
        case .tls(.other(let text)): "the TLS handshake failed (\(text))"
        case .timedOut: "there was no response in time"
        case .closed: "the server closed the connection"
        case .tooLarge(let limit): "the response has more than \(limit) bytes"
        }
    }
}

extension OutboundFailure.Reason {
    /// Nil for a success.
    ///
    /// - Parameter isSent: libcurl's own code does not tell, since it may come from an attempt to reconnect.
    init?(_ result: ccurl_result, to destination: Destination, isSent: Bool) {
        guard result.ending != CCURL_ENDED_WELL else { return nil }
        let text = String(cString: result.error)
        let hasTunnel = (200..<300).contains(result.tunnel_status)
        if isSent, result.ending == CCURL_ENDED_WITHOUT_STATUS {
            self = .broken(
                "the response does not begin with a status line of HTTP/1. Check the port and the scheme. If the "
                    + "server sends an empty line first, have it corrected, or call it through a proxy that removes it"
            )
        } else if isSent {
            self = result.ending == CCURL_ENDED_EARLY ? .closed : .broken(text)
        } else if result.tunnel_status != 0, !hasTunnel {
            self = .proxyRefused(status: Int(result.tunnel_status))
        } else {
            switch result.ending {
            case CCURL_ENDED_UNRESOLVED: self = .unresolved(host: destination.proxy?.host ?? destination.host)
            case CCURL_ENDED_UNCONNECTED where result.error_number != 0:
                self = .unreachable(errorNumber: result.error_number)
            case CCURL_ENDED_LATE:
                let isInHandshake = destination.proxy == nil ? result.was_connected : hasTunnel
                self = isInHandshake && destination.security != nil ? .tls(.timedOut) : .connectTimeout
            case CCURL_ENDED_IN_HANDSHAKE:
                self = .tls(text.contains("wrong version number") ? .notSpoken : .other(text))
            default: self = .broken(text)
            }
        }
    }
}
