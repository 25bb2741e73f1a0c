import Basics
import ProcessEngine

@testable import Objects

extension CodingSamples {
    private static let object = ObjectRecord(
        key: key,
        name: ObjectName("é/1", in: "c", tenantID: "t"),
        version: 2,
        size: 2,
        expiresAt: 9,
        writeID: "w",
        value: "{}"
    )

    static let objectEvents: [(name: String, event: any EventKind)] = [
        ("collectionSaved", CollectionSaved(CollectionRecord(key: key, name: "c", indexes: ["a.b"], timeToLive: 5))),
        ("collectionRemoved", CollectionRemoved(key)),
        ("objectStored", ObjectStored(object)),
        ("objectSuperseded", ObjectSuperseded(key: key)),
        ("objectIndexed", ObjectIndexed(key: key, terms: ["b1"] + IndexTerm.none.dropFirst())),
        ("objectRemoved", ObjectRemoved(key)),
        ("blobStored", BlobStored(BlobRecord(key: key, grace: 3, chunks: "ab"))),
        ("blobDiscarded", BlobDiscarded(key: key, until: 9)),
        ("blobDropped", BlobDropped(key)),
        ("uploadSaved", UploadSaved(UploadRecord(key: key, expiresAt: 9))),
        ("uploadEnded", UploadEnded(key)),
        ("objectCopied", ObjectCopied(sourceKey: key, key: key, name: object.name, version: 2, expiresAt: 9)),
        ("objectEntrySaved", ObjectEntrySaved(.init(key: key, propertyNames: ["a"], propertyValues: ["<a/>"]))),
        ("objectEntryRemoved", ObjectEntryRemoved(key)),
        ("objectLockSaved", ObjectLockSaved(.init(key: key, name: object.name, token: "t", expiresAt: 9))),
        ("objectLockRemoved", ObjectLockRemoved(key)),
        ("arrivalSaved", ArrivalSaved(ArrivalRecord(key: key, dueAt: 9, subject: "s", formerName: "a"))),
        ("arrivalEnded", ArrivalEnded(key)),
        ("objectHeld", ObjectHeld(ObjectHoldRecord(key: key, objectKey: other, holder: key))),
        ("objectReleased", ObjectReleased(key)),
        ("objectReprieved", ObjectReprieved(key: key, until: 7)),
        ("objectReinstated", ObjectReinstated(key: key)),
        ("blobMoved", BlobMoved(key: key, place: "0f")),
        ("objectStoreSaved", ObjectStoreSaved(ObjectStoreRecord(storeID: "1e", location: "s3://b"))),
    ]
}
