import Authentication
import Basics
import Gateway
package import HTTPAPI
import KeyRotation
import SettingsFeature
import StateMachine

extension Call {
    /// Names the stored credentials that this node cannot decrypt.
    package func unreadableCredentials() async throws -> [String] {
        let box = services[SecretBox.self]
        var titles = unreadableSettings.map { "setting '\($0)'" }
        try await forEachSealedValue { value in
            if box?.open(value.sealed, context: value.context) == nil { titles.append(value.title) }
        }
        return titles
    }

    func forEachSealedValue(_ body: (SealedValue) async throws -> Void) async throws {
        for kind in SealedValue.kinds {
            var after: Key?
            repeat {
                let answer = try await submitForRotation(ListSealedValues(kind, after: after))
                guard let page = answer.as(SealedValues.self) else {
                    throw Call.unexpectedAnswer(ListSealedValues.name)
                }
                for value in page.values { try await body(value) }
                after = page.next
            } while after != nil
        }
    }

    func submitForRotation(_ command: some CommandKind) async throws -> Answer {
        let answer = try await submitAsNode(command)
        if case .rejected(let rejection) = answer { throw Call.rejected(rejection, type(of: command).name) }
        return answer
    }
}
