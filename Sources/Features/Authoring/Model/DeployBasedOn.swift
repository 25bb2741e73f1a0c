package import Basics
package import ProcessEngine
package import Records

/// The version that a caller takes for the latest of its id. It is written `form:claim@3`; version 0 is none.
package struct ExpectedVersion: Hashable, Sendable, FieldCoded {
    package static let kinds = ["process", "form", "decision", "service", "resource"]
    package static let blank = Self()

    fileprivate var kind = ""
    fileprivate var id = ""
    fileprivate var version: Int32 = 0

    private init() {}

    package init?(_ text: String) {
        guard let colon = text.firstIndex(of: ":"), let sign = text.lastIndex(of: "@"), colon < sign,
            let version = Int32(text[sign...].dropFirst()), version >= 0
        else { return nil }
        self.kind = String(text[..<colon])
        self.id = String(text[colon..<sign].dropFirst())
        self.version = version
        guard Self.kinds.contains(kind), (1...1_024).contains(id.utf8.count) else { return nil }
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("kind", &kind)
        try visitor.field("id", &id)
        try visitor.field("version", &version)
    }
}

/// Deploys files, unless one of some ids has another latest version than the caller expects.
package struct DeployBasedOn: CommandKind, FieldCoded {
    package static let number: UInt16 = 6_301
    package static let name = "CREATE_DEPLOYMENT_BASED_ON"
    package static let blank = Self([], resources: [], tenantID: "")

    private var expected: [ExpectedVersion]
    private var resources: [DeploymentResource]
    package private(set) var tenantID: String

    package init(_ expected: [ExpectedVersion], resources: [DeploymentResource], tenantID: String) {
        self.expected = expected
        self.resources = resources
        self.tenantID = tenantID
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.packed("basedOn", &expected)
        try visitor.packed("resources", &resources)
        try visitor.field("tenantId", &tenantID)
    }

    private var deployment: any CommandKind { Command.deploy(resources: resources, tenantID: tenantID).content }

    package var group: GroupID { deployment.group }
    package var place: CommandPlace { deployment.place }
    package var culprit: Culprit { deployment.culprit }
    package var byteCount: Int { deployment.byteCount }
    package var sizeRefusal: Rejection? { deployment.sizeRefusal }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try deployment.authorize(access, in: state)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        for one in expected {
            let latest = try latestVersion(of: one, in: transaction.state)
            guard latest != one.version else { continue }
            let found = latest == 0 ? "is not deployed" : "has version \(latest)"
            let wanted = one.version == 0 ? "takes it for new" : "is based on version \(one.version)"
            throw Rejection(
                .invalidState,
                "The \(one.kind) '\(one.id)' \(found), but the deployment \(wanted). Look at it, and deploy again"
            )
        }
        return try deployment.execute(in: transaction, as: request)
    }

    package func repetition(_ receipt: Receipt, in transaction: Transaction) throws -> Repetition {
        try deployment.repetition(receipt, in: transaction)
    }

    private func latestVersion(of one: ExpectedVersion, in state: any GroupState) throws -> Int32 {
        if one.kind == "process" {
            return try state.latestDefinition(processID: one.id, tenantID: tenantID)?.version ?? 0
        }
        // A plain resource has no kind.
        let kind = ResourceKind(rawValue: one.kind)
        let file = try state.last(FileVersionRecord.versions, [.text(one.id), .text(tenantID)]) {
            (file: FileVersionRecord) in file.kind == kind && file.deletedAt == nil
        }
        return file?.version ?? 0
    }
}
