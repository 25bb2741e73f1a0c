package import Basics
import JSON

/// Everything that only some clients get, because it would break other programs.
package enum ClientQuirk: Sendable {
    /// Lists that were not set are sent as `[]`, so a batch operation leaves them out (see `UnusedLists`). A script's
    /// empty list was computed, and must match nothing.
    case unusedLists
    /// The keys that a decision instance lacks are `"-1"`. One null makes the client throw away the whole page.
    case keysForNone
    /// A resource's content is `text/plain`. As JSON, the client would try to read the object as a string.
    case contentAsText
    /// Numbers with a fraction are rounded to doubles. The client refuses one that would lose digits.
    case fractionsAsDoubles

    /// How a product in the `User-Agent` of those clients begins.
    private var agents: [String] {
        switch self {
        case .unusedLists, .keysForNone, .contentAsText: ["camunda-client-java/"]
        // Over gRPC, the SDK has only the name of its library.
        case .fractionsAsDoubles: ["camunda8-sdk-nodejs", "grpc-node-js"]
        }
    }

    package func applies(to headers: HeaderList) -> Bool {
        guard let agent = headers.first(name: "User-Agent") else { return false }
        return agent.utf8.split(separator: UInt8(ascii: " ")).contains { product in
            self.agents.contains { product.starts(with: $0.utf8) }
        }
    }

    /// For `fractionsAsDoubles`. Integers stay exact, and so does what is too large for a double.
    package static func roundingFractions(_ json: [UInt8]) -> [UInt8] {
        CanonicalJSON.text(json[...]) { number in
            guard !CanonicalJSON.isPlainInteger(number), let double = Double(number), double.isFinite else {
                return number
            }
            return CanonicalJSON.number(double.description)
        }
    }
}

extension Call {
    package func has(_ quirk: ClientQuirk) -> Bool { quirk.applies(to: self.request.headers) }
}
