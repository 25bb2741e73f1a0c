import Basics
import JSON
package import StateMachine

extension MemberForm where Value == String {
    /// A request that requires it must not leave it empty.
    package static var text: Self {
        Self(
            shape: { .text },
            write: { $1.string($0) },
            build: { .string($0) },
            read: { $0.stringValue },
            check: { body, name, isRequired in try isRequired ? body.requiredString(name) : body.string(name) },
            checkList: { try $0.strings($1, limit: $2) }
        )
    }

    /// A text whose schema says that it is not empty.
    package static var name: Self { Self.text.described(as: .name) }
    /// A date as it is written.
    package static var dateText: Self { Self.text.described(as: .date) }

    /// The id of a tenant.
    package static var tenant: Self {
        Self.text.described(as: .tenant).checked { try $0.string($1).map(RequestObject.checkedTenantID) }
    }

    /// A key as it is written.
    package static var keyText: Self {
        var form = Self.text.described(as: .key)
        form.check = { try MemberForm<Key>.key.check($0, $1, $2).map { String($0.rawValue) } }
        return form
    }

    /// One of these words. A request may write it in any case, and a response may have a newer one.
    package static func words(_ words: @autoclosure @escaping () -> [String]) -> Self {
        var form = Self.text.described(as: .words(words()))
        form.check = { try $0.present($0.word($1, of: words()), $1, "a string", isRequired: $2) }
        return form
    }
}

extension MemberForm where Value: CaseIterable & RawRepresentable, Value.RawValue == String {
    /// The raw value of a case.
    package static var word: Self {
        MemberForm<String>.words(Value.allCases.map(\.rawValue)).converted({ Value(rawValue: $0) }, { $0.rawValue })
    }
}

extension MemberForm where Value == Bool {
    package static var boolean: Self {
        Self(
            shape: { .boolean },
            write: { $1.bool($0) },
            build: { .bool($0) },
            read: { $0.boolValue },
            check: { try $0.present($0.bool($1), $1, "a boolean", isRequired: $2) }
        )
    }
}

extension MemberForm where Value: FixedWidthInteger {
    package static var integer: Self { Self.integer(in: .min ... .max).described(as: .integer) }

    /// The bounds are checked in requests.
    package static func integer(in bounds: ClosedRange<Value>) -> Self {
        Self(
            shape: { .integer(in: Int64(clamping: bounds.lowerBound)...Int64(clamping: bounds.upperBound)) },
            write: { $1.int($0) },
            build: { JSONNumber(text: String($0)).map { .number($0) } ?? .null },
            read: { json in
                json.int64Value.flatMap { Value(exactly: $0) } ?? json.numberValue.flatMap { Value($0.text) }
            },
            check: { body, name, isRequired in
                try isRequired ? body.requiredInteger(name, in: bounds) : body.integer(name, in: bounds)
            }
        )
    }

    package static func integer(from least: Value) -> Self {
        Self.integer(in: least ... .max).described(as: .integer(from: Int64(least)))
    }

    /// The id of a node.
    package static var node: Self { Self.integer(in: 1...Value(Int32.max)) }
}

extension MemberForm where Value == Int64 {
    /// Milliseconds since 1970, written as in RFC 3339.
    package static var date: Self {
        var form = MemberForm<String>.dateText.converted(DateTime.milliseconds, DateTime.text)
        form.check = { body, name, isRequired in
            guard let text = try MemberForm<String>.text.check(body, name, isRequired) else { return nil }
            guard let date = DateTime.milliseconds(text) else {
                throw Problem.invalid("'\(name)' must be a date like 2030-01-31T12:00:00Z, not \(Problem.quoted(text))")
            }
            return date
        }
        return form
    }
}

extension MemberForm where Value == Key {
    package static var key: MemberForm<Key> {
        Self(
            shape: { .key },
            write: { $1.quotedInt($0.rawValue) },
            build: { .string(String($0.rawValue)) },
            read: { $0.stringValue.flatMap { Int64($0) }.map { Key($0) } },
            check: { try $0.present($0.key($1), $1, "a key (a string of digits)", isRequired: $2) }
        )
    }
}
