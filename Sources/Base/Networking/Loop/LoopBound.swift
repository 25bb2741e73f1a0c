/// Carries a value that belongs to a loop through other threads. Debug builds check that it is used only on that loop.
package struct LoopBound<Value>: @unchecked Sendable {
    package let loop: EventLoop
    private let stored: Value

    package init(_ value: Value, on loop: EventLoop) {
        self.stored = value
        self.loop = loop
    }

    package var value: Value {
        self.loop.assertCurrent()
        return self.stored
    }
}
