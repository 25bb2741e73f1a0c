import Alarms
import AlarmsFeature
import Basics
import EventStream
import EventsFeature
import Gateway
import Node
import OutboundHTTP
import StateMachine
import Subscriptions
import System

/// Raises the alarms of one subscription, and moves an idle one past the events that it does not want.
struct LagMonitor {
    let row: EventSubscriptionRecord
    let feed: SubscriptionFeed
    let owner: OwnerAccess
    let context: DeliveryContext

    func run() async {
        let interval = Duration.milliseconds(min(max(row.settings.lagAlarm / 4, 1_000), 30_000))
        var savedAt = ContinuousClock.now
        await every(interval) {
            guard let row = await context.send(ReadSubscription(row.address, .settings))?.rows.first,
                row.epoch == self.row.epoch, let cursor = row.position
            else { return }
            var failure = row.isPaused ? row.failure.map { "It is paused: \($0)." } : nil
            if row.deadLetters > 0 { failure = failure ?? "It has dead letters: \(row.deadLetters)." }
            do {
                // Where the owner's permissions are not known, every event counts.
                let access = try? await owner.current()
                let grants = ReadingGrants(of: access)
                if context.hasLevel6, row.revision == self.row.revision, !row.formerGrants.covers(grants) {
                    _ = await context.send(NoteOwnerGrants(grants, of: row))
                }
                let page = try await feed.look(after: cursor, as: access, limit: 100)
                if let first = page.events.first, !first.isReadable(by: access) {
                    failure = "It has stopped: \(DeliveryFailure(lacking: first).reason)."
                }
                let lag = SubscriptionFeed.lag(of: page, now: context.node.clock.date.rawValue)
                let text = "An event has waited for \(lag / 1_000) s." + (row.failure.map { " Cause: \($0)." } ?? "")
                report(.subscriptionLag, lag > row.settings.lagAlarm ? text : nil)
                let isDue = page.hasMore || ContinuousClock.now - savedAt >= DeliveryContext.idleSaving
                if row.isPulled || row.isPaused, page.events.isEmpty, isDue {
                    await context.acknowledge(page.cursor, of: row)
                    savedAt = .now
                }
            } catch EventStreamError.expired {
                failure = EventSubscriptionRecord.expiryAdvice + "."
            } catch {
                return
            }
            report(.subscriptionFailing, failure)
        }
        report(.subscriptionLag, nil)
        report(.subscriptionFailing, nil)
    }

    private func report(_ kind: AlarmKind, _ text: String?) {
        let tenant = row.address.tenantID == defaultTenantID ? "" : "\(row.address.tenantID)."
        let name = tenant + row.address.name
        let finding = text.map { kind.finding(.warning, "subscription-\(name)", "Subscription '\(name)': \($0)") }
        context.services[(any HealthGateway).self]?.report(finding, by: "\(kind.name) \(row.key)")
    }
}
