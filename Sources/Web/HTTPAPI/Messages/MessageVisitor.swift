import JSON

/// One pass over the members of an `APIMessage`. In a request, null is the same as absence.
package struct MessageVisitor {
    enum Pass {
        /// Collects `properties`.
        case describing
        /// Writes to `writer`.
        case writing
        /// Collects `object`.
        case building
        /// Reads a response, which may come from another version.
        case reading(JSONObject)
        /// Reads a request, up to the first `failure`.
        case checking(RequestObject)
    }

    private let pass: Pass
    var writer = JSONWriter()
    private(set) var properties: [Shape.Property] = []
    private(set) var object = JSONObject()
    private(set) var failure: (any Error)?

    init(_ pass: Pass) { self.pass = pass }

    /// A member that is always there.
    package mutating func field<Value>(_ name: String, _ value: inout Value, _ form: MemberForm<Value>) {
        self.visit(name, &value, form, isRequired: true)
    }

    /// A member that is null for nil.
    package mutating func nullable<Value>(_ name: String, _ value: inout Value?, _ form: MemberForm<Value>) {
        self.visit(name, &value, .orNull(form), isRequired: true)
    }

    /// A member that is left out for nil.
    package mutating func optional<Value>(_ name: String, _ value: inout Value?, _ form: MemberForm<Value>) {
        switch self.pass {
        case .describing: self.properties.append(Shape.Property(name: name, isRequired: false, shape: form.shape()))
        case .writing, .building: if var present = value { self.visit(name, &present, form, isRequired: false) }
        case .reading, .checking: value = self.read(name, form, isRequired: false)
        }
    }

    /// A member that a request may leave out, so that it keeps its initial value. It is always written.
    package mutating func defaulted<Value>(_ name: String, _ value: inout Value, _ form: MemberForm<Value>) {
        self.visit(name, &value, form, isRequired: false)
    }

    /// Lists members that were visited already at another place in the schema than where they are written.
    package mutating func describe(_ names: String..., after other: String) {
        guard case .describing = self.pass else { return }
        let moved = names.flatMap { name in self.properties.filter { $0.name == name } }
        self.properties.removeAll { names.contains($0.name) }
        guard moved.count == names.count, let place = self.properties.firstIndex(where: { $0.name == other }) else {
            preconditionFailure("\(names) and \(other) must be members that were visited")
        }
        self.properties.insert(contentsOf: moved, at: place + 1)
    }

    private mutating func visit<Value>(
        _ name: String,
        _ value: inout Value,
        _ form: MemberForm<Value>,
        isRequired: Bool
    ) {
        switch self.pass {
        case .describing:
            self.properties.append(Shape.Property(name: name, isRequired: isRequired, shape: form.shape()))
        case .writing:
            self.writer.key(name)
            form.write(value, &self.writer)
        case .building: self.object.set(name, form.build(value))
        case .reading, .checking: if let found = self.read(name, form, isRequired: isRequired) { value = found }
        }
    }

    private mutating func read<Value>(_ name: String, _ form: MemberForm<Value>, isRequired: Bool) -> Value? {
        if case .reading(let object) = self.pass { return object[name].flatMap { $0.isNull ? nil : form.read($0) } }
        guard case .checking(let body) = self.pass, self.failure == nil else { return nil }
        do {
            return try form.check(body, name, isRequired)
        } catch {
            self.failure = error
            return nil
        }
    }
}
