import CommandParsing
package import Gateway

extension NodeAddress {
    package static func argument(_ text: String, _ option: String) throws -> NodeAddress {
        guard let address = NodeAddress(text) else {
            throw ValidationError("\(option) takes an address like 10.0.0.1:9301, not '\(text.prefix(80))'.")
        }
        return address
    }
}
