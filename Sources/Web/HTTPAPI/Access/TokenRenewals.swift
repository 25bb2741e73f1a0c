package import Basics
import JSON
import StateMachine
import Synchronization

/// Lets a long stream outlive the identity provider's token that opened it. Some clients never open a stream again,
/// but send fresh tokens with their other requests. The cluster's own tokens are not renewed: revoking one must end its
/// streams.
final class TokenRenewals: Sendable {
    fileprivate struct Holder: Hashable {
        let subject: String
        /// Two users of a provider can have one name.
        let personID: String
        let address: String
    }

    fileprivate struct Entry {
        /// The value of `Authorization`.
        var field: String
        var expiry: Double
        var streams = 0

        mutating func keepLonger(_ other: String) {
            guard other != self.field, let expiry = TokenRenewals.expiry(of: other), expiry > self.expiry else {
                return
            }
            self.field = other
            self.expiry = expiry
        }
    }

    /// Only of those who have a stream open.
    fileprivate let entries = Mutex<[Holder: Entry]>([:])

    /// Call it for every admitted request.
    func note(_ call: Call) {
        guard self.entries.withLock({ !$0.isEmpty }), let (holder, field) = Self.login(of: call) else { return }
        self.entries.withLock { $0[holder]?.keepLonger(field) }
    }

    fileprivate static func login(of call: Call) -> (holder: Holder, field: String)? {
        guard let access = call.access, let field = call.request.header("Authorization") else { return nil }
        return (Holder(subject: access.subject, personID: access.personID, address: call.peer.address), field)
    }

    /// Nil for anything but a JSON web token. Does not verify it.
    fileprivate static func expiry(of field: String) -> Double? {
        let parts = field.utf8.split(separator: UInt8(ascii: "."))
        guard parts.count == 3, parts[0].split(separator: UInt8(ascii: " ")).last?.starts(with: "ey".utf8) == true,
            let claims = Base64.decode(String(decoding: parts[1], as: UTF8.self))
        else { return nil }
        return (try? JSONParser.parse(claims))?.objectValue?["exp"]?.numberValue.flatMap { Double($0.text) }
    }
}

/// Follows the tokens that one identity shows from one address, for as long as it lives.
package final class RenewedToken: Sendable {
    private let renewals: TokenRenewals
    private let holder: TokenRenewals.Holder

    /// Nil unless the headers have a token of the identity provider that the gate admits.
    package init?(in headers: HeaderList, on stream: ProtocolStream) async {
        guard stream.backend.gate != nil, let shown = headers.first(name: "authorization"),
            let expiry = TokenRenewals.expiry(of: shown), let call = try? await stream.admit(headers),
            let (holder, field) = TokenRenewals.login(of: call)
        else { return nil }
        self.renewals = call.backend.renewals
        self.holder = holder
        self.renewals.entries.withLock { entries in
            var entry = entries[holder] ?? TokenRenewals.Entry(field: field, expiry: expiry)
            entry.keepLonger(field)
            entry.streams += 1
            entries[holder] = entry
        }
    }

    deinit {
        self.renewals.entries.withLock { [holder] entries in
            entries[holder]?.streams -= 1
            if entries[holder]?.streams == 0 { entries[holder] = nil }
        }
    }

    /// The value of `Authorization` that is valid longest.
    package var field: String { self.renewals.entries.withLock { $0[self.holder]?.field ?? "" } }
}
