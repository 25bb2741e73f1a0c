/// The engine is declared in terms of its records and of the state machine, so its users need all three.
@_exported public import InstanceRecords
@_exported public import StateMachine
