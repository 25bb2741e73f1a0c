import ProcessKit
import Synchronization

/// The nodes' client addresses, which change when a node is replaced.
final class AddressBook: Sendable {
    private let addresses: Mutex<[HTTPAddress]>

    init(_ addresses: [HTTPAddress]) { self.addresses = Mutex(addresses) }

    var count: Int { self.addresses.withLock { $0.count } }

    /// The address at this index, wrapping around.
    subscript(place: Int) -> HTTPAddress {
        self.addresses.withLock { $0[place % $0.count] }
    }

    var all: [HTTPAddress] { self.addresses.withLock { $0 } }

    func set(_ address: HTTPAddress, at place: Int) { self.addresses.withLock { $0[place] = address } }
}
