package import Basics
package import Records
package import StateMachine

package struct AlarmHistoryRecord: Hashable, Sendable {
    /// Counts the lines from 1.
    package var key = Key(0)
    package var time: GroupTime = 0
    /// `raised`, `escalated`, `acknowledged`, `cleared`, `silenced` or `unsilenced`.
    package var event = ""
    /// The alarm's id, or the silence's pattern.
    package var subject = ""
    package var text = ""
}

extension AlarmHistoryRecord: Record {
    package static let table = Table(number: 132, name: "alarm_history", key: ["sequence"])
    package static let blank = AlarmHistoryRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("sequence", &key)
        try visitor.field("time", &time)
        try visitor.field("event", &event)
        try visitor.field("subject", &subject)
        try visitor.field("text", &text)
    }
}
