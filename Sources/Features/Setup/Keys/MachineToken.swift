import Identity

/// The names of the tokens that set-up leaves on a machine, by which a removal finds them.
package enum MachineToken {
    private static let runnerPrefix = RunnerAccount.tokenNamePrefix
    private static let contextPrefix = "set-up of node "
    /// Release 0.4.0 gave the first machine's tokens this name, with its host.
    private static let hostPrefix = "set-up of "

    package static func name(for user: String, on node: UInt64) -> String {
        (user == Welcome.runnerAccount ? runnerPrefix : contextPrefix) + "\(node)"
    }

    /// The node whose machine has a token of this name; nil for a token that set-up has not made.
    ///
    /// - Parameter hosts: of the members.
    package static func node(ofName name: String, user: String, hosts: [UInt64: String]) -> UInt64? {
        let prefix = user == Welcome.runnerAccount ? runnerPrefix : contextPrefix
        if name.hasPrefix(prefix) { return UInt64(name.dropFirst(prefix.count)) }
        guard name.hasPrefix(hostPrefix), !name.dropFirst(hostPrefix.count).contains(" ") else { return nil }
        // The first node may have another address by now.
        return hosts.filter { hostPrefix + $0.value == name }.keys.min() ?? 1
    }
}
