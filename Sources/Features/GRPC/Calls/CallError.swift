import Basics
import HTTPAPI

/// The status of a call that has failed.
struct CallError: Error {
    enum Code: Int {
        case cancelled = 1
        case invalidArgument = 3
        case deadlineExceeded, notFound, alreadyExists, permissionDenied, resourceExhausted, failedPrecondition
        case unimplemented = 12
        case internalError, unavailable
        case unauthenticated = 16
    }

    /// Encoding may triple it, and clients refuse more than 8 KiB of metadata.
    private static let messageBytes = 2_000

    let code: Code
    let message: String

    init(_ code: Code, _ message: String) {
        self.code = code
        self.message = message
    }

    /// The status that Zeebe's clients expect for a problem. They retry after RESOURCE_EXHAUSTED and UNAVAILABLE, so
    /// a command whose outcome is unknown never gets those.
    init(_ problem: Problem) {
        let code: Code =
            switch problem.status {
            case 400: .invalidArgument
            case 401: .unauthenticated
            case 403: .permissionDenied
            case 404: .notFound
            case 409: problem.title == "ALREADY_EXISTS" ? .alreadyExists : .failedPrecondition
            case 413, 429: .resourceExhausted
            case 501: .unimplemented
            case 503: problem.title == "RESOURCE_EXHAUSTED" ? .resourceExhausted : .unavailable
            case 504: .deadlineExceeded
            default: .internalError
            }
        self.init(code, problem.detail)
    }

    var trailers: HeaderList {
        var trailers: HeaderList = ["grpc-status": String(self.code.rawValue)]
        guard !self.message.isEmpty else { return trailers }
        let bytes = Array(Problem.shortened(self.message, to: Self.messageBytes).utf8)
        var encoded = ""
        for (position, byte) in bytes.enumerated() {
            let isInnerSpace = byte == 0x20 && position > 0 && position < bytes.count - 1
            if isInnerSpace || (0x21...0x7E).contains(byte) && byte != UInt8(ascii: "%") {
                encoded.unicodeScalars.append(Unicode.Scalar(byte))
            } else {
                encoded += PercentEncoding.escape(byte)
            }
        }
        trailers.add(name: "grpc-message", value: encoded)
        return trailers
    }
}
