import Basics
import InstanceRecords
import Records
import SQLite

/// The rows of ended instances that were never saved.
extension RecordTable {
    func prepareOwners() throws {
        if let ownerIndex, !ownerIndex.name.isEmpty || !layout.hasRowID { _ = try memoryIndex(ownerIndex) }
    }

    var hasRows: Bool { !layer.places.isEmpty }

    func isHereAlone(_ id: Element.ID) -> Bool {
        guard let place = layer.places[id] else { return false }
        return !layer.slots[place].isStored
    }

    /// Visits the slots of the rows of some owners, one owner after the other.
    @inline(__always)
    private func visitPlaces(of owners: [Key], _ take: (Key, Int) -> Void) throws {
        guard hasRows, let ownerIndex else { return }
        if ownerIndex.name.isEmpty, layout.hasRowID {
            for owner in owners {
                if let id = Element.ID(rowID: owner.rawValue), let place = layer.places[id] { take(owner, place) }
            }
            return
        }
        let position = try memoryIndex(ownerIndex)
        let order = indexes[position].order
        for owner in owners {
            let range = order.range(of: owner.rawValue)
            layer.orders[position].visitPlaces(in: range) { take(owner, $0) }
        }
    }

    @inline(__always)
    private func ownedPlaces(_ owners: [Key]) throws -> [Int] {
        var places: [Int] = []
        try visitPlaces(of: owners) { places.append($1) }
        return places
    }

    @_specialize(where Element == ElementInstanceRecord)
    @_specialize(where Element == ProcessInstanceRecord)
    @_specialize(where Element == JobRecord)
    @_specialize(where Element == VariableRecord)
    func packedRows(ofInstances keys: [Key]) throws -> PackedRowsWriter? {
        let places = try ownedPlaces(keys)
        guard !places.isEmpty else { return nil }
        var rows = PackedRowsWriter(packedLayout)
        rows.reserveCapacity(places.count)
        for position in places.indices {
            layer.prefetch(places, aheadOf: position)
            layer.withRow(at: places[position]) { $0?.fields(&rows) }
        }
        return rows.rowCount == 0 ? nil : rows
    }

    func ids(ofInstances keys: [Key]) throws -> [Element.ID] {
        var ids: [Element.ID] = []
        try visitPlaces(of: keys) { ids.append(layer.slots[$1].id) }
        return ids
    }

    @_specialize(where Element == ElementInstanceRecord)
    @_specialize(where Element == ProcessInstanceRecord)
    @_specialize(where Element == JobRecord)
    @_specialize(where Element == VariableRecord)
    func instances(among keys: [Key], changedSince point: UInt64) throws -> [Key] {
        guard !formers.isEmpty else { return [] }
        var changed: [Key] = []
        try visitPlaces(of: keys) { if layer.slots[$1].notedAt >= point { changed.append($0) } }
        return changed
    }

    @_specialize(where Element == ElementInstanceRecord)
    @_specialize(where Element == ProcessInstanceRecord)
    @_specialize(where Element == JobRecord)
    @_specialize(where Element == VariableRecord)
    func forget(ownedBy owners: [Key]) throws -> ContentHash {
        var places = try ownedPlaces(owners)
        // Remove in reverse, so that no index entry is shifted that is about to be removed too.
        places.reverse()
        var sum = ContentHash()
        for position in places.indices {
            layer.prefetch(places, aheadOf: position)
            let place = places[position]
            sum = sum + layer.sum(place, layout)
            leave(place)
            layer.clear(place)
            free(place)
        }
        return sum
    }
}
