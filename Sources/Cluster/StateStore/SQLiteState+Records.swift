import InstanceRecords
package import Records
import SQLite

/// Rows of records.
extension SQLiteState {
    @_specialize(where Element == ElementInstanceRecord)
    @_specialize(where Element == ProcessInstanceRecord)
    @_specialize(where Element == JobRecord)
    @_specialize(where Element == VariableRecord)
    @_specialize(where Element == SubmissionReceiptRecord)
    @_specialize(where Element == LoopRecord)
    @_specialize(where Element == LoopItemsRecord)
    @_specialize(where Element == LoopInstanceRecord)
    @_specialize(where Element == GatewayRecord)
    @_specialize(where Element == DefinitionRecord)
    package func row<Element: Record>(_ type: Element.Type, _ id: Element.ID) throws -> Element? {
        try table(Element.self).get(id)
    }

    @_specialize(where Element == ElementInstanceRecord)
    @_specialize(where Element == ProcessInstanceRecord)
    @_specialize(where Element == JobRecord)
    @_specialize(where Element == VariableRecord)
    @_specialize(where Element == SubmissionReceiptRecord)
    @_specialize(where Element == LoopRecord)
    @_specialize(where Element == LoopItemsRecord)
    @_specialize(where Element == LoopInstanceRecord)
    @_specialize(where Element == MessageRecord)
    @_specialize(where Element == SubscriptionRecord)
    package func insert<Element: Record>(_ row: Element) throws { try table(Element.self).insert(row) }

    @_specialize(where Element == ElementInstanceRecord)
    @_specialize(where Element == ProcessInstanceRecord)
    @_specialize(where Element == JobRecord)
    @_specialize(where Element == VariableRecord)
    @_specialize(where Element == SubmissionReceiptRecord)
    @_specialize(where Element == LoopRecord)
    @_specialize(where Element == LoopItemsRecord)
    @_specialize(where Element == LoopInstanceRecord)
    @_specialize(where Element == GatewayRecord)
    package func update<Element: Record>(
        _ type: Element.Type,
        _ id: Element.ID,
        _ change: (inout Element) -> Void
    ) throws -> Bool {
        try table(Element.self).update(id, change)
    }

    @_specialize(where Element == ElementInstanceRecord)
    @_specialize(where Element == ProcessInstanceRecord)
    @_specialize(where Element == JobRecord)
    @_specialize(where Element == VariableRecord)
    @_specialize(where Element == SubmissionReceiptRecord)
    @_specialize(where Element == LoopRecord)
    @_specialize(where Element == LoopItemsRecord)
    @_specialize(where Element == LoopInstanceRecord)
    @_specialize(where Element == MessageRecord)
    @_specialize(where Element == SubscriptionRecord)
    package func remove<Element: Record>(_ type: Element.Type, _ id: Element.ID) throws {
        try table(Element.self).remove(id)
    }

    @_specialize(where Element == ElementInstanceRecord)
    @_specialize(where Element == ProcessInstanceRecord)
    @_specialize(where Element == JobRecord)
    @_specialize(where Element == VariableRecord)
    @_specialize(where Element == SubmissionReceiptRecord)
    @_specialize(where Element == LoopRecord)
    @_specialize(where Element == LoopItemsRecord)
    @_specialize(where Element == LoopInstanceRecord)
    @_specialize(where Element == MessageRecord)
    @_specialize(where Element == SubscriptionRecord)
    package func scan<Element: Record>(_ scan: Scan<Element>) throws -> [Element] {
        try table(Element.self).scan(scan)
    }
}
