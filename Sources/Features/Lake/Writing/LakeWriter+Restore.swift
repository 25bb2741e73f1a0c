import Basics
import EventStream
import JSON
import LakeTables

extension LakeWriter {
    /// Continues at another cursor, and moves the rows of a period that a restore has lost to the tables for those.
    ///
    /// - Parameters:
    ///   - kept: the lake's cursor in the history that has continued.
    ///   - next: the same, but past the `gaps`.
    func jump(to next: EventCursor, keeping kept: EventCursor, gaps: [JSONValue]) throws {
        let rewound = Set(cursor.groups.filter { kept[$0] != cursor[$0] })
        let firstDay = rewound.map { LakeDay.text(kept[$0].time.rawValue) }.min()
        var actions: [String: [JSONValue]] = [:]
        for log in LakeTable.allCases.compactMap({ tables[$0.rawValue] }) {
            let fields = try log.columns()
            let identity = RowIdentity(fields)
            for file in log.files.values where firstDay.map({ file.day >= $0 }) ?? false {
                var fates: [Fate] = []
                do {
                    try read(file, of: log, fields) { columns in
                        for place in 0..<columns[0].count {
                            let row = identity.row(place, of: columns)
                            fates.append(
                                rewound.contains(row.group) && row.follows(kept[row.group]) ? .setApart : .kept
                            )
                        }
                    }
                } catch let damage as DamagedFile {
                    // It may have lost rows, so it must not come back from a copy. The history replaces it.
                    (damaged[damage.path], needsRepair) = (damage.description, true)
                    continue
                }
                try sift(file, of: log, by: fates, into: &actions)
            }
        }
        try commitJump(to: next, actions, gaps: gaps)
    }
}
