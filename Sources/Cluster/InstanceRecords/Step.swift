package import Records

/// A step of an instance that follows from an earlier one. Steps wait in a queue within a command; when a command has
/// taken too many, the rest is stored as a continuation and runs in a later batch.
package enum Step: Hashable, Sendable {
    /// Enter an element; `flow` is the sequence flow that led there. Both are indexes into the definition's layout.
    case enter(element: Int32, flow: Int32?, scope: Key)
    /// Run the rest of an activation whose incident was resolved.
    case activate(Key)
    /// Run output mappings and leave.
    case complete(Key)
    /// End an element instance and all it contains.
    case terminate(Key)
    /// End everything inside a scope, which then completes.
    case terminateChildren(scope: Key)
    /// Continue terminating a scope's children, after the child with this key.
    case terminateFurther(scope: Key, after: Key)
    /// A child ended: complete or terminate the scope if it was the last.
    case childEnded(scope: Key)
    /// Continue work that an event kind has deferred for the row with this key (`ResumableEvent`).
    case resume(event: UInt8, Key)
    /// A called process ended: continue the call activity.
    case calledInstanceEnded(instance: Key)

    /// The valid event numbers for `resume`.
    package static let resumableEvents: Set<UInt8> = [1, 2, 30, 35, 36, 37, 90, 91, 94]
}

extension Step: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        switch self {
        case .enter(let element, let flow, let scope):
            writer.write(UInt8(0))
            writer.write(element)
            writer.write(flow)
            writer.write(scope)
        case .activate(let key): writer.writeStep(1, key)
        case .complete(let key): writer.writeStep(2, key)
        case .terminate(let key): writer.writeStep(3, key)
        case .childEnded(let scope): writer.writeStep(4, scope)
        case .resume(let event, let key):
            writer.write(UInt8(5))
            writer.write(event)
            writer.write(key)
        case .calledInstanceEnded(let instance): writer.writeStep(6, instance)
        case .terminateChildren(let scope): writer.writeStep(7, scope)
        case .terminateFurther(let scope, let last):
            writer.writeStep(8, scope)
            writer.write(last)
        }
    }

    package init(from reader: inout ByteReader) throws {
        switch try reader.byte() {
        case 0:
            self = .enter(
                element: try reader.int32(),
                flow: try reader.optional { try $0.int32() },
                scope: try reader.key()
            )
        case 1: self = .activate(try reader.key())
        case 2: self = .complete(try reader.key())
        case 3: self = .terminate(try reader.key())
        case 4: self = .childEnded(scope: try reader.key())
        case 5:
            let event = try reader.byte()
            guard Step.resumableEvents.contains(event) else {
                throw DecodingFailure("Expected a kind of event that goes on later, but got \(event)")
            }
            self = .resume(event: event, try reader.key())
        case 6: self = .calledInstanceEnded(instance: try reader.key())
        case 7: self = .terminateChildren(scope: try reader.key())
        case 8: self = .terminateFurther(scope: try reader.key(), after: try reader.key())
        case let other: throw DecodingFailure("Unknown kind of step: \(other)")
        }
    }
}

extension ByteWriter {
    package mutating func writeStep(_ kind: UInt8, _ key: Key) {
        write(kind)
        write(key)
    }
}
