package import JSON
package import StateMachine

extension JSONWriter {
    /// A key as a string of digits.
    package mutating func keyMember(_ name: String, _ key: Key) {
        self.key(name)
        self.quotedInt(key.rawValue)
    }

    package mutating func nullMember(_ name: String) {
        self.key(name)
        self.null()
    }
}
