import Basics
import StateMachine

@testable import ProcessEngine

extension CodingSamples {
    static let regionEvents: [(name: String, event: any EventKind)] = [
        ("regionChanged", RegionChanged(RegionRecord(key: key, isolation: .snapshot, abortReason: .conflict))),
        ("regionVariableNoted", RegionVariableNoted(RegionVariableRecord(key: key, name: text, value: [0x31]))),
        ("regionVariableDropped", RegionVariableDropped(key)),
        ("variableLockChanged", VariableLockChanged(VariableLockRecord(key: key, name: text, blockedByKey: other))),
        ("variableLockReleased", VariableLockReleased(key)), ("variableRemoved", VariableRemoved(key)),
    ]
}
