package import HTTPAPI
import JSON
package import ProcessEngine

/// Properties that several requests about processes have.
extension RequestObject {
    private static let businessIDLengthLimit = 256

    package func variables(_ name: String = "variables", isRequired: Bool = false) throws(Problem) -> VariableDocument {
        VariableDocument(
            try self.namedValues(name, isRequired: isRequired).map { .init(name: $0.name, value: $0.value) }
        )
    }

    /// 1 to 256 characters; nil if absent.
    func businessID(_ name: String = "businessId") throws(Problem) -> String? {
        guard let text = try self.string(name) else { return nil }
        guard (1...Self.businessIDLengthLimit).contains(text.unicodeScalars.count) else {
            throw .invalid(
                "'\(name)' must have 1 to \(Self.businessIDLengthLimit) characters, not \(text.unicodeScalars.count)"
            )
        }
        return text
    }

    /// Validated and ignored: operation references are not supported yet.
    package func checkOperationReference() throws(Problem) {
        _ = try self.integer("operationReference", in: 1...Int64.max)
    }
}

extension Shape {
    /// Accepted by every request that changes something.
    package static let operationReference: Shape = ["operationReference?": .integer(from: 1)]
    /// For operations in which Camunda takes a business id and Thalweg does not. Null counts as absent.
    static let noBusinessID: Shape = ["businessId?": .null]
    package static let payload: Shape = ["variables?": .variables, "tenantId?": .tenant]
}

extension JSONWriter {
    /// Variables as one object, each value as it was written.
    mutating func variables(_ document: VariableDocument) {
        self.beginObject()
        for entry in document.entries {
            self.member(entry.name, raw: entry.value)
        }
        self.endObject()
    }
}
