import Basics
import FeatureKit
package import Node
import Records
import StateMachine

// Stands for what the next release will bring: a table, an index, a field and an event, and a migration that uses them.

private let nextLevel = Catalogue.installed.featureLevel.rawValue + 1

private struct DrillNoteRecord: Record {
    static let table = Table(
        number: 5_000,
        name: "drill_note",
        key: ["noteKey"],
        indexes: [Index("drill_note_author", ["author"], where: .isPresent("author"))],
        since: nextLevel
    )
    static let blank = Self()

    var id = Key(0)
    var author: String?

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("noteKey", &id)
        try visitor.field("author", &author, since: nextLevel)
    }
}

private struct DrillNoteWritten: InsertsRow {
    static let number: UInt64 = 50_000
    static let since = FeatureLevel(nextLevel)

    var row: DrillNoteRecord

    init(_ row: DrillNoteRecord) { self.row = row }
}

private struct NextRelease: NodeFeature {
    let module: Module? = Module(
        "next-release",
        eventNumbers: 50_000...50_000,
        records: [DrillNoteRecord.self],
        events: [DrillNoteWritten.self],
        migrations: [
            Migration(level: FeatureLevel(nextLevel), "write a note for drills") { transaction in
                try transaction.emit(DrillNoteWritten(DrillNoteRecord(id: Key(1), author: "drill")))
            }
        ]
    )
}

extension Installation {
    /// For drills: supports one feature level more than this release does.
    package static let nextRelease: Installation = Installation(
        installedFeatures.map { $0 as any NodeFeature } + [NextRelease()]
    )
}
