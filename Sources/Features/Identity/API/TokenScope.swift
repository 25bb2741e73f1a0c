import Basics
import HTTPAPI

/// The operations that a scoped token may call, with its user's permissions.
///
/// The scope is the end of the token's text, which the stored hash covers. So it cannot be changed, and is not stored.
struct TokenScope: Sendable {
    /// Releases without scopes read `scoped` as the token's id, and so reject the token.
    static let prefix = Gatekeeper.tokenPrefix + "scoped_"
    static let seconds: Int64 = 600
    static let operationLimit = 32
    private static let operationBytes = 120

    /// Such as `GET /v2/jobs/{jobKey}`.
    let operations: [String]
    /// The session or token that created this one, and that it ends with.
    let parentID: String?

    init(operations: [String], parentID: String?) throws(Problem) {
        if let wrong = operations.first(where: { !Self.isOperation($0) }) {
            throw .invalid(
                "\(Problem.quoted(wrong)) is not an operation. Write a method and a path, like 'GET /v2/topology'"
            )
        }
        (self.operations, self.parentID) = (operations, parentID)
    }

    /// Nil for a token without a scope.
    init?(of token: String) {
        guard token.hasPrefix(Self.prefix) else { return nil }
        let bytes = Base64.decode(String(token.split(separator: "_").last ?? "")) ?? []
        let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n", omittingEmptySubsequences: false)
        self.parentID = lines.first.flatMap { $0.isEmpty ? nil : String($0) }
        self.operations = lines.dropFirst().map(String.init)
    }

    /// - Parameter secret: the token's id and its random part.
    func token(_ secret: String) -> String {
        let lines = ([self.parentID ?? ""] + self.operations).joined(separator: "\n")
        return "\(Self.prefix)\(secret)_\(Base64.encode(Array((lines + "\n").utf8)))"
    }

    func check(_ request: Request) throws(Problem) {
        let asked = "\(request.method.rawValue) \(request.target.path)"
        let covered = request.method == .HEAD ? "GET \(request.target.path)" : asked
        let segments = covered.split(separator: "/", omittingEmptySubsequences: false)
        let isAllowed = self.operations.contains { operation in
            operation.split(separator: "/", omittingEmptySubsequences: false)
                .elementsEqual(segments) { $0.first == "{" || $0 == $1 }
        }
        guard isAllowed else { throw .forbidden("\(Problem.quoted(asked)) is outside the scope of this token") }
    }

    private static func isOperation(_ text: String) -> Bool {
        let words = text.split(separator: " ", omittingEmptySubsequences: false)
        return words.count == 2 && ["GET", "POST", "PUT", "PATCH", "DELETE"].contains(words[0]) && words[1].first == "/"
            && text.utf8.count <= Self.operationBytes && text.utf8.allSatisfy { (32..<127).contains($0) }
    }
}
