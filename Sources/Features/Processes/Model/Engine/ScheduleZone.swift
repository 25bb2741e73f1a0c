import BPMNModel
import FEEL
import InstanceRecords
import JSON
import Records
import StateMachine

/// A bundle without a time zone takes that of the schedule that has started its run.
extension Expressions {
    private static let zonedFunctions = ["now", "today", "format date"]

    /// Nil for an expression that needs none.
    func scheduleZone(for source: String, in active: ActiveElement) throws -> String? {
        guard !active.instance.record.tags.isEmpty,
            Self.zonedFunctions.contains(where: { source.utf8.firstRange(of: $0.utf8) != nil })
        else { return nil }
        return try scheduleZone(of: active.instance.record)
    }

    /// Tells a built-in job the zone, in the header that a bundle's own has.
    func addingScheduleZone(to headers: [UInt8], of job: JobRecord, in instance: ProcessInstanceRecord) throws
        -> [UInt8]
    {
        guard !instance.tags.isEmpty, job.type.hasPrefix("thalweg:"), let zone = try scheduleZone(of: instance),
            var all = (try? JSONParser.parse(headers))?.objectValue
        else { return headers }
        all.set("timeZone", .string(zone))
        return JSONValue.object(all).serialized()
    }

    /// Called instances have the tags of their caller. The element `_zone` begins a bundle that has a zone.
    private func scheduleZone(of instance: ProcessInstanceRecord) throws -> String? {
        let model = try process(instance.definitionKey).model
        let root = instance.rootInstanceKey
        guard model.isBundle, model.index(of: "_zone") == nil,
            instance.tags.contains(where: { $0.hasPrefix("schedule:") }),
            let variable = try state.variable("schedule", scope: root, processInstance: root),
            let value = try outputCollections.currentValue(of: variable)
        else { return nil }
        return (try? JSONParser.parse(value))?.objectValue?["timeZone"]?.stringValue
    }
}
