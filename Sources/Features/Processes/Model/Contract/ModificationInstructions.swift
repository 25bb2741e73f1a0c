package import Records

/// Which element instances of a process instance an instruction is about.
package enum ElementSelection: Hashable, Sendable {
    case instance(Key)
    /// All active instances of this element.
    case element(String)
}

/// The scope in which a move activates its target.
package enum AncestorSelection: Hashable, Sendable {
    /// The only one there is, or else a new one.
    case onlyOne
    case instance(Key)
    /// The innermost scope around the source that may also contain the target.
    case inferred
    /// The source's parent scope.
    case sourceParent
}

/// Variables that are set before an element is activated.
package struct ScopedVariables: Hashable, Sendable {
    package var variables: VariableDocument
    /// The element, or a scope around it, to which they become local; nil for the process instance.
    package var scopeID: String?

    package init(_ variables: VariableDocument, scopeID: String? = nil) {
        self.variables = variables
        self.scopeID = scopeID
    }
}

package struct ActivateInstruction: Hashable, Sendable {
    package var elementID: String
    /// The scope in which to activate it, directly or in new scopes in between; nil for the only one there is.
    package var ancestorKey: Key?
    package var variables: [ScopedVariables]

    package init(_ elementID: String, ancestorKey: Key? = nil, variables: [ScopedVariables] = []) {
        self.elementID = elementID
        self.ancestorKey = ancestorKey
        self.variables = variables
    }
}

/// Terminates element instances and activates another element once for each of them.
package struct MoveInstruction: Hashable, Sendable {
    package var source: ElementSelection
    package var targetID: String
    package var ancestor: AncestorSelection
    package var variables: [ScopedVariables]

    package init(
        _ source: ElementSelection,
        to targetID: String,
        ancestor: AncestorSelection = .onlyOne,
        variables: [ScopedVariables] = []
    ) {
        self.source = source
        self.targetID = targetID
        self.ancestor = ancestor
        self.variables = variables
    }
}

// MARK: Encoding

extension ElementSelection: PackedValue {
    package func write(to writer: inout ByteWriter) {
        switch self {
        case .instance(let key):
            writer.write(UInt8(0))
            writer.write(key)
        case .element(let id):
            writer.write(UInt8(1))
            writer.write(id)
        }
    }

    package init(from reader: inout ByteReader) throws {
        switch try reader.byte() {
        case 0: self = .instance(try reader.key())
        case 1: self = .element(try reader.string())
        case let other: throw DecodingFailure("Unknown kind of selection: \(other)")
        }
    }
}

extension AncestorSelection: PackedValue {
    package func write(to writer: inout ByteWriter) {
        switch self {
        case .onlyOne: writer.write(UInt8(0))
        case .instance(let key):
            writer.write(UInt8(1))
            writer.write(key)
        case .inferred: writer.write(UInt8(2))
        case .sourceParent: writer.write(UInt8(3))
        }
    }

    package init(from reader: inout ByteReader) throws {
        switch try reader.byte() {
        case 0: self = .onlyOne
        case 1: self = .instance(try reader.key())
        case 2: self = .inferred
        case 3: self = .sourceParent
        case let other: throw DecodingFailure("Unknown kind of ancestor: \(other)")
        }
    }
}

extension ScopedVariables: FieldCoded {
    package static let blank = Self(VariableDocument())

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("variables", &variables)
        try visitor.field("scopeId", &scopeID)
    }
}

extension ActivateInstruction: FieldCoded {
    package static let blank = Self("")

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("elementId", &elementID)
        try visitor.field("ancestorElementInstanceKey", &ancestorKey)
        try visitor.packed("variableInstructions", &variables)
    }
}

extension MoveInstruction: FieldCoded {
    package static let blank = Self(.element(""), to: "")

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("sourceElementInstruction", &source)
        try visitor.field("targetElementId", &targetID)
        try visitor.field("ancestorScopeInstruction", &ancestor)
        try visitor.packed("variableInstructions", &variables)
    }
}
