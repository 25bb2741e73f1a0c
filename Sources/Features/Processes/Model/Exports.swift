/// Records, events and commands are declared in words of the state machine: whoever speaks of the engine needs both.
@_exported public import StateMachine
