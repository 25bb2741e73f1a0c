/// A step of an instance that follows from an earlier one. Steps wait in a queue within a command; when a command has
/// taken too many, the rest is stored and goes on in a later batch.
package enum Step: Hashable, Sendable {
    /// Enter an element; `flow` is the sequence flow that led there. Both are places in the definition's layout.
    case enter(element: Int32, flow: Int32?, scope: Key)
    /// Run the rest of an activation whose incident was resolved.
    case activate(Key)
    /// Run output mappings and leave.
    case complete(Key)
    /// End an element instance and all it contains.
    case terminate(Key)
    /// End everything inside a scope, which then completes.
    case terminateChildren(scope: Key)
    /// Go on ending what is inside a scope, behind the child with this key.
    case terminateFurther(scope: Key, after: Key)
    /// A child ended: complete or terminate the scope if it was the last.
    case childEnded(scope: Key)
    /// Something that a kind of event has left for later: what the key names goes on (`ResumableEvent`).
    case resume(event: UInt8, Key)
    /// A called process ended: the call activity goes on.
    case calledInstanceEnded(instance: Key)
}
