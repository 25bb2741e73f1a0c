/// One field of a stored form, as its declaration gives it.
public struct FieldShape {
    public let name: String
    /// How it is stored: the type of its value, or `text`, `blob`, `list` or `packed`.
    public var form: String { container ?? type.map { "\($0)" } ?? "" }
    /// Of its value, or of the elements of a packed list.
    public let type: (any BinaryCodable.Type)?
    /// The feature level that added it.
    public let since: UInt32
    fileprivate var container: String?
}

extension FieldCoded {
    public static var shape: [FieldShape]? { collectShape(of: Self.self) }
}

/// Neither generic nor inlined: Swift 6.3 crashes in release builds when it specialises this for other modules.
@inline(never)
private func collectShape(of type: any FieldCoded.Type) -> [FieldShape] {
    var collector = ShapeCollector()
    var sample = type.blank
    sample.fields(&collector)
    return collector.fields
}

/// Finds the newest field of some forms, at any depth.
public struct NewestField {
    /// The feature level that added it.
    public private(set) var level: UInt32 = 1
    private var seen: Set<ObjectIdentifier> = []

    public init() {}

    public mutating func inspect(at type: any BinaryCodable.Type) {
        guard seen.insert(ObjectIdentifier(type)).inserted else { return }
        for field in type.shape ?? [] {
            level = max(level, field.since)
            if let inner = field.type { inspect(at: inner) }
        }
    }
}

private struct ShapeCollector: FieldVisitor {
    typealias Failure = Never

    var fields: [FieldShape] = []

    mutating func field<Value: FieldValue>(_ name: String, _ value: inout Value) {
        fields.append(FieldShape(name: name, type: Value.self, since: 1))
    }

    mutating func field<Value: FieldValue>(_ name: String, _ value: inout Value?, since: UInt32) {
        fields.append(FieldShape(name: name, type: Value?.self, since: since))
    }

    mutating func text(_ name: String, _ bytes: inout [UInt8]) { add(name, "text") }
    mutating func blob(_ name: String, _ bytes: inout [UInt8]) { add(name, "blob") }
    mutating func list(_ name: String, _ texts: inout [String]) { add(name, "list") }

    mutating func packed<Value: BinaryCodable>(_ name: String, _ values: inout [Value]) {
        add(name, "packed", of: Value.self)
    }

    private mutating func add(_ name: String, _ container: String, of type: (any BinaryCodable.Type)? = nil) {
        fields.append(FieldShape(name: name, type: type, since: 1, container: container))
    }
}
