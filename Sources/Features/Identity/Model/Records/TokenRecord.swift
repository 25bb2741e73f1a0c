package import Basics
package import Records
package import StateMachine

/// A secret that stands for a user: an API token, or the cookie of a browser's session.
package struct TokenRecord: Hashable, Sendable {
    package var key = Key(0)
    /// The public part of the token, drawn at random.
    package var tokenID: String
    package var username: String
    /// What it is for, in its owner's words.
    package var title: String?
    package var isSession = false
    package var secretHash: [UInt8]
    package var createdAt: GroupTime
    package var expiresAt: GroupTime?
    /// Of a session from single sign-on, whose user has no account: what the provider said about them, as JSON.
    package var claims: String?

    package init(_ tokenID: String, of username: String, secretHash: [UInt8], at time: GroupTime) {
        self.tokenID = tokenID
        self.username = username
        self.secretHash = secretHash
        self.createdAt = time
    }

    package func hasExpired(at now: GroupTime) -> Bool { expiresAt.map { $0 <= now } ?? false }
}

extension TokenRecord: Record {
    package static let table = Table(number: 143, name: "identity_token", key: ["tokenKey"])
    package static let blank = TokenRecord("", of: "", secretHash: [], at: 0)
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("tokenKey", &key)
        try visitor.field("tokenId", &tokenID)
        try visitor.field("username", &username)
        try visitor.field("name", &title)
        try visitor.field("isSession", &isSession)
        try visitor.blob("secretHash", &secretHash)
        try visitor.field("createdAt", &createdAt)
        try visitor.field("expiresAt", &expiresAt)
        try visitor.field("claims", &claims, since: 2)
    }
}
