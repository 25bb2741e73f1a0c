import HTTPAPI
import Objects
import StateMachine

struct CollectionSettingsRequest: APIMessage {
    var indexes: [String]?
    var keepVersions: Int64?
    var timeToLive: Int64?
    var type: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("indexes", &self.indexes, .list(.name, limit: ObjectLimits.indexes))
        visitor.optional("keepVersions", &self.keepVersions, .integer(in: ObjectLimits.versions))
        visitor.optional("timeToLive", &self.timeToLive, .integer(in: ObjectLimits.timeToLive))
        visitor.optional("type", &self.type, .name)
        visitor.describe("indexes", "keepVersions", after: "timeToLive")
    }
}

struct ObjectStoreStatus: APIMessage {
    var location: String?
    var failure: String?
    var objectsInStore = 0
    var objectsOnNodes = 0
    var hasMoreObjects = false
    var clusters: [ObjectStoreUser] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.nullable("location", &self.location, .text)
        visitor.nullable("failure", &self.failure, .text)
        visitor.field("objectsInStore", &self.objectsInStore, .integer)
        visitor.field("objectsOnNodes", &self.objectsOnNodes, .integer)
        visitor.field("hasMoreObjects", &self.hasMoreObjects, .boolean)
        visitor.field("clusters", &self.clusters, .list(.message))
    }
}

/// A cluster that keeps objects in the store.
struct ObjectStoreUser: APIMessage {
    var id = ""
    var isThis = false
    var sweptAt = ""
    var unneededChunks = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("id", &self.id, .text)
        visitor.field("isThis", &self.isThis, .boolean)
        visitor.field("sweptAt", &self.sweptAt, .dateText)
        visitor.field("unneededChunks", &self.unneededChunks, .integer)
    }
}

struct ObjectBatchRequest: APIMessage {
    var after: Key?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("after", &self.after, .key)
    }
}

struct ObjectMoveRequest: APIMessage {
    var toNodes = false
    var batch = ObjectBatchRequest()

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.defaulted("toNodes", &self.toNodes, .boolean)
        self.batch.fields(&visitor)
    }
}

struct ObjectBatchResult: APIMessage {
    var objects = 0
    var bytes = 0
    var failures: [String] = []
    var next: Key?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("objects", &self.objects, .integer)
        visitor.field("bytes", &self.bytes, .integer)
        visitor.field("failures", &self.failures, .list(.text))
        visitor.nullable("next", &self.next, .key)
    }
}
