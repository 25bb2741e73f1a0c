/// Records are declared in terms of the state machine, so their users need both.
@_exported public import StateMachine
