import Basics
import Connectors
import Records
import Runners
import Schedules
import StateMachine
import Subscriptions

/// A record of group 1 with a value that is encrypted with the secrets key.
protocol SealedRecord: Record where ID == Key {
    /// What users call it.
    static var noun: String { get }
    /// Empty if it has none.
    var sealed: String { get set }
    /// What the value is bound to.
    var context: [UInt8] { get }
    var place: (name: String, tenantID: String) { get }

    /// Stores the row, and nothing else: no time of change, and no restart of what uses it.
    func save(in transaction: Transaction) throws
}

/// Add every record that holds such a value, or a rotation leaves it with the old key.
let sealedRecords: [any SealedRecord.Type] = [
    SecretRecord.self, ConnectionRecord.self, ScheduleRecord.self, EventSubscriptionRecord.self,
]

extension SecretRecord: SealedRecord {
    static var noun: String { "secret" }
    var place: (name: String, tenantID: String) { (name, tenantID) }

    func save(in transaction: Transaction) throws { try transaction.emit(SecretSaved(self)) }
}

extension ConnectionRecord: SealedRecord {
    static var noun: String { "connection" }
    var place: (name: String, tenantID: String) { (name, tenantID) }

    func save(in transaction: Transaction) throws { try transaction.emit(ConnectionSaved(self)) }
}

extension ScheduleRecord: SealedRecord {
    static var noun: String { "schedule" }
    var sealed: String {
        get { String(decoding: secret, as: UTF8.self) }
        set { secret = Array(newValue.utf8) }
    }
    var context: [UInt8] { ScheduleAddress(name, tenantID: tenantID).secretContext }
    var place: (name: String, tenantID: String) { (name, tenantID) }

    func save(in transaction: Transaction) throws { try transaction.emit(ScheduleSaved(self)) }
}

extension EventSubscriptionRecord: SealedRecord {
    static var noun: String { "subscription" }
    var sealed: String {
        get { secret ?? "" }
        set { secret = newValue }
    }
    var context: [UInt8] { address.secretContext }
    var place: (name: String, tenantID: String) { (address.name, address.tenantID) }

    func save(in transaction: Transaction) throws { try transaction.emit(EventSubscriptionSaved(self)) }
}
