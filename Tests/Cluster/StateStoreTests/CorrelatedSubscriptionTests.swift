import Basics
import ProcessEngine
import Records
import TestCatalogue
import Testing

@testable import StateStore

@Suite struct CorrelatedSubscriptionTests {
    @Test func `the partition of a correlation is the group that has made it`() throws {
        try withFolder { folder in
            let state = try SQLiteState(folder: folder)
            var row = CorrelatedSubscriptionRecord.blank
            row.key = Key(group: 3, counter: 20)
            row.processInstanceKey = Sample.key(10)
            try state.begin()
            try state.insert(Sample.definition(1))
            try state.insert(Sample.instance(10))
            try state.rows(CorrelatedSubscriptionRecord.self).insert(row)
            try state.commit(Sample.position(1))
            let history = try HistoryFolder(path: "\(folder)/history", group: 1)
            let pool = ReaderPool(live: try #require(state.file), history: history)

            let view = View.correlatedSubscription
            let found = try pool.search(SearchRequest(view: view, limit: 9)).rows

            #expect(found.map { $0.values[view.position("partitionId")] } == [ViewValue.integer(3)])
        }
    }
}
