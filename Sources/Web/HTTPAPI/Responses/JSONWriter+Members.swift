package import JSON
package import StateMachine

extension JSONWriter {
    /// A key as a string of digits.
    package mutating func keyMember(_ name: String, _ key: Key) {
        self.key(name)
        self.quotedInt(key.rawValue)
    }

    package mutating func optionalMember(_ name: String, _ value: String?) {
        self.key(name)
        if let value { self.string(value) } else { self.null() }
    }

    package mutating func nullMember(_ name: String) {
        self.key(name)
        self.null()
    }

    package mutating func stringsMember(_ name: String, _ values: [String]) {
        self.key(name)
        self.beginArray()
        for value in values { self.string(value) }
        self.endArray()
    }

}
