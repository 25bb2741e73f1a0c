package import Alarms
package import Node

extension Installation {
    /// Collects them from the features on each call.
    package var alarmKinds: AlarmKinds {
        AlarmKinds(adding: self.features.flatMap { ($0 as? any RaisesAlarms)?.alarms ?? [] })
    }
}
