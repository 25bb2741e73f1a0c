/// Where one chunk of an object is.
package struct ChunkAddress: Hashable, Sendable {
    package let name: ChunkName
    /// See `BlobRecord.place`.
    package let place: String?

    package init(_ name: ChunkName, place: String?) { (self.name, self.place) = (name, place) }

    /// Reads the name of a file in the bucket; nil if no node can have written it.
    package init?(file: String) {
        let parts = file.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 2, let name = ChunkName(String(parts[0])), !parts[1].isEmpty,
            parts[1].allSatisfy(\.isHexDigit)
        else { return nil }
        self.init(name, place: String(parts[1]))
    }

    /// Its name in the bucket; nil if it is on the nodes.
    package var file: String? { place.map { "\(name).\($0)" } }
}
