package import JSON

/// How a member of an `APIMessage` looks in JSON.
package struct MemberForm<Value> {
    /// A function, so that writing a message builds no schema.
    var shape: () -> Shape
    var write: (Value, inout JSONWriter) -> Void
    var build: (Value) -> JSONValue
    /// Reads from a response; nil if it is something else.
    var read: (JSONValue) -> Value?
    /// Reads from a request; nil if it is absent and need not be there.
    var check: (RequestObject, _ name: String, _ isRequired: Bool) throws -> Value?
    /// Reads a list of such values from a request, where that has checks of its own.
    var checkList: ((RequestObject, _ name: String, _ limit: Int) throws -> [Value]?)?

    /// The same form with another schema.
    package func described(as shape: @autoclosure @escaping () -> Shape) -> Self {
        var form = self
        form.shape = shape
        return form
    }

    /// The same form, but a request is read by this function. If it gives nil, the member keeps its initial value.
    package func checked(by check: @escaping (RequestObject, _ name: String) throws -> Value?) -> Self {
        var form = self
        form.check = { body, name, _ in try check(body, name) }
        return form
    }

    /// The same form, but a request may lack the member although the schema requires it.
    package var lenient: Self { self.checked { try self.check($0, $1, false) } }

    /// The form of another type, which is converted to and from this one.
    package func converted<Other>(_ from: @escaping (Value) -> Other?, _ to: @escaping (Other) -> Value)
        -> MemberForm<Other>
    {
        MemberForm<Other>(
            shape: self.shape,
            write: { self.write(to($0), &$1) },
            build: { self.build(to($0)) },
            read: { self.read($0).flatMap(from) },
            check: { try self.check($0, $1, $2).flatMap(from) }
        )
    }
}

extension MemberForm {
    package static func orNull<Wrapped>(_ form: MemberForm<Wrapped>) -> Self where Value == Wrapped? {
        Self(
            shape: { form.shape().orNull },
            write: { value, writer in if let value { form.write(value, &writer) } else { writer.null() } },
            build: { $0.map(form.build) ?? .null },
            read: { .some($0.isNull ? nil : form.read($0)) },
            check: { body, name, _ in .some(try form.check(body, name, false)) }
        )
    }

    /// - Parameter limit: of the elements in a request.
    package static func list<Element>(_ form: MemberForm<Element>, limit: Int = 10_000) -> Self
    where Value == [Element] {
        Self(
            shape: { .list(form.shape()) },
            write: { elements, writer in
                writer.beginArray()
                for element in elements { form.write(element, &writer) }
                writer.endArray()
            },
            build: { .array($0.map(form.build)) },
            read: { $0.arrayValue?.compactMap(form.read) },
            check: { body, name, isRequired in
                let elements =
                    try form.checkList.map { try $0(body, name, limit) }
                    ?? body.elements(name, limit: limit, read: form.read)
                return try body.present(elements, name, "an array", isRequired: isRequired)
            }
        )
    }
}

extension MemberForm where Value: APIMessage {
    package static var message: Self {
        Self(
            shape: { Value.shape },
            write: { $0.write(to: &$1) },
            build: { $0.json },
            read: { $0.objectValue == nil ? nil : Value(json: $0) },
            check: { body, name, isRequired in
                try body.present(body.object(name), name, "an object", isRequired: isRequired).map(Value.init(request:))
            },
            checkList: { try $0.objects($1, limit: $2)?.map(Value.init(request:)) }
        )
    }
}

extension MemberForm where Value == JSONValue {
    /// A tree, which is not checked against its shape.
    package static func json(_ shape: @autoclosure @escaping () -> Shape = .anything) -> MemberForm<JSONValue> {
        Self(
            shape: shape,
            write: { $1.value($0) },
            build: { $0 },
            read: { $0 },
            check: { try $0.present($0.value($1), $1, "a value", isRequired: $2) }
        )
    }

    /// An object with any names and values.
    package static var variables: Self {
        var form = Self.json(.variables)
        form.check = { body, name, isRequired in
            _ = try body.present(body.object(name), name, "an object", isRequired: isRequired)
            return try body.value(name)
        }
        return form
    }
}

extension MemberForm where Value == [UInt8] {
    /// The text of one valid value, which is written as it is. From a request it comes in the form that is stored.
    package static func raw(_ shape: @autoclosure @escaping () -> Shape = .anything) -> Self {
        Self(
            shape: shape,
            write: { $1.raw($0) },
            build: { (try? JSONParser.parse($0, limits: JSONLimits(depth: JSONLimits.deepest))) ?? .null },
            read: { $0.serialized() },
            check: { body, name, isRequired in isRequired || body.has(name) ? try body.requiredValue(name) : nil }
        )
    }
}
