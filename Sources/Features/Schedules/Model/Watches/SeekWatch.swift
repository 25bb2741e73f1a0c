import Basics
import JSON
package import Records
package import StateMachine

/// Asks a watcher to continue elsewhere. A watcher that can do so keeps the member `seek` in its cursor. This sets that
/// member and restarts the watcher, since only it can turn a time or `latest` into a position.
package struct SeekWatch: ScheduleCommand {
    package static let number: UInt16 = 1_524
    package static let name = "SEEK_WATCH"
    package static let blank = Self(ScheduleAddress(), to: "")

    package var target: ScheduleAddress
    private var position: String

    package init(_ target: ScheduleAddress, to position: String) {
        self.target = target
        self.position = position
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try visitor.field("to", &position)
    }

    package var sizeRefusal: Rejection? { refusal(of: Array(position.utf8), over: 16 << 10, "a position") }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try require(.createInstance, .updateInstance, of: access, in: state)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let schedule = try schedule(in: transaction)
        guard var watch = try schedule.watch,
            var cursor = try transaction.state.rows(WatchCursorRecord.self).get(watch.key),
            cursor.members["seek"] != nil
        else {
            throw Rejection(
                .invalidState,
                "'\(target.name)' has no position that can be moved. A Kafka trigger has one once it has reached its "
                    + "topic. For an event trigger, use 'thalweg subscriptions seek'"
            )
        }
        try schedule.authorizeLaterRuns()
        var members = cursor.members
        members.set("seek", .string(position))
        cursor.value = JSONValue.object(members).serialized()
        try transaction.emit(WatchCursorSaved(cursor))
        // A new revision ends the back-off of runners.
        watch.definedAt = transaction.now
        if watch.holder != nil { watch.state = .revoked }
        try schedule.settle(watch)
        try schedule.save()
        return .done
    }
}
