package import Basics
import Records

/// The file `hold` of a data folder.
package struct HoldFile: Hashable, Sendable {
    /// What a restore has seen of the original's heartbeats.
    package struct Sighting: Hashable, Sendable {
        package let location: String
        package var watch: OriginalWatch
        /// When it last looked, by this machine's clock.
        package var time: WallTime

        package init(location: String, watch: OriginalWatch, time: WallTime) {
            self.location = location
            self.watch = watch
            self.time = time
        }
    }

    package static let name = "hold"

    package var record: HoldRecord
    /// Only on the node that was restored. The others may not reach the location.
    package let sighting: Sighting?

    package init(_ record: HoldRecord, sighting: Sighting? = nil) {
        self.record = record
        self.sighting = sighting
    }

    /// - Throws: `DecodingFailure`.
    package init(decoding bytes: [UInt8]) throws {
        self = try BackupEnvelope.decode(bytes) { reader in
            let record = try HoldRecord(from: &reader)
            let sighting = try reader.optional {
                Sighting(location: try $0.string(), watch: try OriginalWatch(from: &$0), time: WallTime(try $0.int64()))
            }
            return HoldFile(record, sighting: sighting)
        }
    }

    package func encoded() -> [UInt8] {
        BackupEnvelope.encode { writer in
            record.write(to: &writer)
            writer.write(sighting) { writer, sighting in
                writer.write(sighting.location)
                sighting.watch.write(to: &writer)
                writer.write(sighting.time.rawValue)
            }
        }
    }
}
