import InstanceRecords
import Records

/// An undo record: a row as it was at a rollback point.
struct FormerRow {
    var place: Int
    var point: UInt64
    /// Whether the row existed. If so, it is the next of `formerRows`.
    var hadRow: Bool
}

/// Undo records and rollback. None of this reaches SQLite.
extension RecordTable {
    /// Writes the undo record of a row that is about to change.
    @inline(__always)
    func note(_ place: Int) {
        let point = changes.point
        guard layer.slots[place].notedAt != point else { return }
        layer.slots[place].notedAt = point
        if formers.isEmpty { changes.note(table: tablePlace) }
        let hadRow = layer.slots[place].hasRow
        formers.append(FormerRow(place: place, point: point, hadRow: hadRow))
        if hadRow, let row = layer.rows[place] { formerRows.append(row) }
    }

    func rollBackToSavepoint() { bringBack(from: changes.savepoint) }

    @_specialize(where Element == ElementInstanceRecord)
    @_specialize(where Element == ProcessInstanceRecord)
    @_specialize(where Element == JobRecord)
    @_specialize(where Element == VariableRecord)
    @_specialize(where Element == SubmissionReceiptRecord)
    func rollBack(to point: UInt64) -> Bool {
        bringBack(from: point)
        freeEmptied()
        return !formers.isEmpty
    }

    @_specialize(where Element == ElementInstanceRecord)
    @_specialize(where Element == ProcessInstanceRecord)
    @_specialize(where Element == JobRecord)
    @_specialize(where Element == VariableRecord)
    @_specialize(where Element == SubmissionReceiptRecord)
    @_specialize(where Element == LoopRecord)
    @_specialize(where Element == LoopInstanceRecord)
    @_specialize(where Element == GatewayRecord)
    func keep(before point: UInt64) -> Bool {
        var (count, rowCount) = (0, 0)
        while count < formers.count, formers[count].point < point {
            let place = formers[count].place
            // A row that was changed again since then may still be rolled back.
            if layer.slots[place].notedAt < point { free(place) } else { emptied.append(place) }
            if formers[count].hadRow { rowCount += 1 }
            count += 1
        }
        if count == formers.count {
            formers.removeAll(keepingCapacity: count < 4_096)
            formerRows.removeAll(keepingCapacity: count < 4_096)
        } else {
            formers.removeFirst(count)
            formerRows.removeFirst(rowCount)
        }
        freeEmptied()
        return !formers.isEmpty
    }

    private func bringBack(from point: UInt64) {
        while let former = formers.last, former.point >= point {
            formers.removeLast()
            let place = former.place
            if layer.slots[place].hasRow { leave(place) }
            if former.hadRow {
                layer.put(formerRows.removeLast(), at: place)
                enter(place)
            } else {
                layer.clear(place)
                // An earlier undo record may still need its slot.
                emptied.append(place)
            }
        }
    }

    /// Frees the slots that only undo records needed, once there are none.
    private func freeEmptied() {
        guard formers.isEmpty, !emptied.isEmpty else { return }
        for place in emptied { free(place) }
        emptied.removeAll(keepingCapacity: emptied.count < 4_096)
    }

    func free(_ place: Int) {
        if layer.free(place) { changes.bytes -= RowLayer<Element>.slotBytes }
    }
}
