package import Alarms
package import Node

extension Installation {
    /// Collects them from the features on each call.
    package var alarmKinds: AlarmKinds {
        AlarmKinds(adding: self.features.compactMap { $0 as? any RaisesAlarms })
    }
}
