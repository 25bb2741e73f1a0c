import HTTPAPI

struct PasswordLoginRequest: APIMessage {
    var username = ""
    var password = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("username", &self.username, .name)
        visitor.field("password", &self.password, .name)
    }
}

struct APITokenRequest: APIMessage {
    private static let lifetimes: ClosedRange<Int64> = 1...100 * 365 * 86_400

    var username: String?
    var name: String?
    var seconds: Int64?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("username", &self.username, .text)
        visitor.optional("name", &self.name, .text)
        visitor.optional(
            "expiresInSeconds",
            &self.seconds,
            .integer(in: Self.lifetimes).described(as: .integer(from: 1))
        )
    }
}

struct ScopedTokenRequest: APIMessage {
    var name: String?
    var operations: [String] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("name", &self.name, .text)
        let operations = MemberForm<[String]>.list(.text).checked { body, name in
            guard let operations = try body.strings(name, limit: TokenScope.operationLimit) else {
                throw Problem.invalid("The field '\(name)' is required")
            }
            return operations
        }
        visitor.field("operations", &self.operations, operations)
    }
}

struct SignOnOffer: APIMessage {
    var isEnabled = false
    var needsAdministrator = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("isEnabled", &self.isEnabled, .boolean)
        visitor.field("needsAdministrator", &self.needsAdministrator, .boolean)
    }
}

struct SignOnRedirect: APIMessage {
    var url = ""
    var state = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("url", &self.url, .text)
        visitor.field("state", &self.state, .text)
    }
}

struct SignOnCompletion: APIMessage {
    var code = ""
    var state = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("code", &self.code, .name)
        visitor.field("state", &self.state, .name)
    }
}
