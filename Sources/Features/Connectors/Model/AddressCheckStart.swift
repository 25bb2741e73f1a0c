package import Basics
import InstanceRecords
package import Records
package import StateMachine

/// Marks the models that were deployed before nodes checked the addresses in models. Those keep their access to private
/// networks. A cluster that had no models by then has no row.
package struct AddressCheckStart: Record, AnswerKind, Hashable {
    package static let table = Table(number: 321, name: "address_check_start", key: ["lastDefinitionKey"], since: 3)
    package static let number: UInt16 = 3_201
    package static let blank = AddressCheckStart()

    static let migration = Migration(level: 3, "exempt the deployed models from the check of key addresses") {
        guard $0.group == 1, let last = try $0.state.rows(DefinitionRecord.self).scan(isReversed: true, limit: 1).first
        else { return }
        try $0.emit(AddressCheckStarted(AddressCheckStart(id: last.key)))
    }

    /// The key of the newest definition that is exempt.
    package var id = Key(0)

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("lastDefinitionKey", &id)
    }

    package var receipt: Receipt? { nil }
}

struct AddressCheckStarted: ReplacesRow {
    static let number: UInt64 = 3_202
    var row: AddressCheckStart
    init(_ row: AddressCheckStart) { self.row = row }
    func apply(to state: any GroupState) throws { try state.rows(AddressCheckStart.self).put(row) }
}

/// Asks for the `AddressCheckStart`. It changes nothing, and only nodes send it.
package struct ShowAddressCheckStart: CommandKind, FieldCoded {
    package static let number: UInt16 = 3_203
    package static let name = "SHOW_ADDRESS_CHECK_START"
    package static let blank = Self()

    package init() {}

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {}

    package var group: GroupID { 1 }
    package var culprit: Culprit { .command(.command, name: "a question about the check of addresses") }

    package func authorize(_ access: Access, in state: any GroupState) throws { try access.require(.updateSystem) }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        .content(try transaction.state.rows(AddressCheckStart.self).scan(limit: 1).first ?? .blank)
    }
}
