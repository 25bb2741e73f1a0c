import HTTPAPI

/// How a call ends.
struct GRPCStatus: Error {
    enum Code: Int {
        case ok = 0
        case cancelled = 1
        case invalidArgument = 3
        case deadlineExceeded = 4
        case notFound = 5
        case alreadyExists = 6
        case permissionDenied = 7
        case resourceExhausted = 8
        case failedPrecondition = 9
        case unimplemented = 12
        case internalError = 13
        case unavailable = 14
        case unauthenticated = 16
    }

    static let ok = GRPCStatus(code: .ok, message: "")

    let code: Code
    let message: String
}

extension GRPCStatus {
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
        self.init(code: code, message: problem.detail)
    }
}
